organisation north
shoppers
block karasu records export
personal south
block karasu records import
