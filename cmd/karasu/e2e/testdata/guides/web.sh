# This serves a browser until it is interrupted.
skip karasu demo --ui
