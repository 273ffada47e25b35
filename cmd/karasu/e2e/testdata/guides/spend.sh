block karasu analyze
