block karasu analyze
block karasu analyze
block karasu analyze

block karasu analyze
