personal lab
block echo
block karasu jobs set
