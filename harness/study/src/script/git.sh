#!/bin/sh
# Stands in for Git during a run. A command that describes the working tree reads every file in it, and each would
# become an input of the run. So such a command sees the user's own folder instead of the run's copy.
# `git.rs` sets the variables.
PATH=$(printf %s "$PATH" | tr : '\n' | grep -vxF "${0%/*}" | paste -sd : -)
subcommand='' previous='' folder=.
for word; do
  case $previous,$word in
    -C,*) folder=$word ;;
    -c,* | *,-*) ;;
    *) subcommand=$word && break ;;
  esac
  previous=$word
done
case $subcommand in
  status | diff | diff-files | diff-index | describe | ls-files)
    folder=$(cd "$folder" 2>/dev/null && pwd -P)
    if [ "${folder#"${REPRODUCE_COPY:?}"}" != "$folder" ]; then
      # The last `-C` decides, so it follows the options that came before the subcommand.
      for word; do
        shift
        if [ "$word" = "$subcommand" ]; then
          set -- "$@" --no-optional-locks -C "${REPRODUCE_ORIGINAL:?}${folder#"$REPRODUCE_COPY"}"
          subcommand=//
        fi
        set -- "$@" "$word"
      done
    fi
    ;;
esac
exec git "$@"
