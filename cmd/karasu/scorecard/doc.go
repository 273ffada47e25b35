// Package scorecard judges the sizes that Karasu gives to production. It is a test, and no part of the product.
//
// The test treats the binary as a black box, so that it can also compare two releases. A case takes this path:
//
//  1. A kind of case draws its jobs from the public curves (kinds_test.go and curves_test.go).
//  2. A real daemon gets each job's runs from a table, a dump of sacct or a search (tables_test.go, dumps_test.go and
//     searches_test.go). Jobs state their runtimes, so no clock decides anything.
//  3. Each outlet names a size. Its loss follows from the true curve (loss_test.go), and a breach of the law from the
//     runs that Karasu was given (law_test.go).
//  4. The losses are summed up (report_test.go), and compared with docs/benchmarks/scorecard.txt.
//
// docs/benchmarks/scorecard.md explains the columns and the commands.
package scorecard
