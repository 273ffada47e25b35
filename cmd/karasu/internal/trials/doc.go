package trials

// The rules that need neither the daemon nor a process are in rules.go and the methods of its situation.
//
// A trial takes this path:
//
//  1. The command sends its terms: the user's limits, the script's own size and time limit, and the sizes that cannot
//     start (terms.go).
//  2. It creates a folder for the trial in its spool, and asks for a size with ClaimTrial (start.go).
//  3. In the daemon, the Director of package searches locks the search. A Gate applies the terms to the candidates,
//     and package advisor evaluates the rest.
//  4. The director ends the trials, or claims the suggestion and gives it a time limit.
//  5. The search and the job's logbook, which lists its trials, are stored in one transaction.
//  6. A supervisor process of package wrapper submits the job, and writes how it ended to the trial's folder.
//  7. The command decides whether that ending is a run of the job, and sends it with ReportRun (settle.go,
//     record.go).
//  8. The daemon stores the run, which ends its claim and wakes the publisher.
//  9. The command adds the trial's cost to the logbook with SaveTrial, and deletes the folder (logbook.go).
//
// If the trial that ended last did not complete, a closing run follows (closing.go).
//
// Only the command can read the job's script and ask Slurm. It therefore defines the unit of the sizes and the
// settings of short trials, which the daemon stores as JSON without interpreting them. For the same reason, the
// command finds the signs that a study should stop early.
//
// After a restart or a changed command, a search sees only its new trials, and keeps a copy of itself as it was.
// Every other reader gets that copy and the older runs until the search has a result (advisor/session_remeasure.go).
//
// TestASearchDoesNotDependOnItsSpool and TestExcludingASizeEqualsNeverListingIt check the invariants of this design.
