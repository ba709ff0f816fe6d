"""`python -m reproduce`: the command, for environments whose scripts are not on the path."""

import os
import sys

from ._program import find_program

if __name__ == "__main__":
    os.execv(find_program(), ["reproduce", *sys.argv[1:]])
