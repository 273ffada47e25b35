// Package searches keeps the state of each job's search, and directs the trials of karasu search run.
//
// A [Search] has a [State], and changes only through the events in events.go. A [Keeper] locks, loads and stores it.
// The package has no model of a job. Package advisor evaluates a search, and asks its [Gate] which sizes may be tried.
//
// The [Director] answers a client that runs trials. It turns the advisor's suggestion into a trial with a time
// limit, or into an end (limits.go), and keeps the trials in the job's logbook (logbook.go).
//
// The setup of a search, such as its unit and its short plan, stays until another search of the job replaces it. Its
// trials and their costs stay until the job's next search, or until the search and then the job's runs are deleted.
// Deleting the search removes only its claims, its result and its reason for stopping.
package searches
