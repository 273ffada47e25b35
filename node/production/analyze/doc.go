// Package analyze turns the runs of recurring jobs into sizing advice: what each job costs,
// what limits it, how it scales, and the one change to try next.
//
// [ReadLogs] works on Spark event logs and stores nothing. [Service] answers the same
// questions for those logs or for a daemon's stored runs. The rules are in
// package sizing, and the wording is in package report. This is not a general Spark
// linter, and it does not search over machine types: see package advisor.
package analyze
