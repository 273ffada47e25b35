# This needs DLRover.
skip pip install
