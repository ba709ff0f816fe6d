"""Starts the observer in each Python process of a program. Every version of Python, including 2.7, can run this file."""

import os
import sys

HERE = os.path.dirname(os.path.abspath(__file__))
try:
    __import__("_reproduce_observer")
except Exception:  # noqa: BLE001 (the script must run whatever has failed)
    import time

    # The study renames this file once it has warned the user, and the script must not start before that.
    request = os.path.join(HERE, "unobserved")
    if not os.path.exists(request + "-announced"):
        open(request, "a").close()
        deadline = time.time() + 10
        while os.path.exists(request) and time.time() < deadline:
            time.sleep(0.05)
sys.path[:] = [folder for folder in sys.path if folder != HERE]

# Imports the `sitecustomize` that this file hides, if there is one.
own = sys.modules.pop("sitecustomize")
try:
    __import__("sitecustomize")
except ImportError as error:
    if "sitecustomize" not in str(error):
        raise
finally:
    sys.modules.setdefault("sitecustomize", own)
