// Package web renders the daemon's API as pages: [Server] serves them on loopback, and
// [WriteReport] writes the job pages to one file.
//
// Figures come from API messages and their wording from package report, which wording.go respells
// for a reader. form.go parses every form, and action.go applies those that change something. Each page embeds its
// styles and script, and loads nothing else. Page URLs and markup are not a stable interface.
//
// A job's page leads with the advice of analyze, which limits the slowdown, and adds the size of recommend if that
// differs. Both use the stored records, so opening the page asks no peer. If a period is chosen, the list of jobs has
// their runs and spend in it, but the advice of their latest runs. On a program's chart, each measured curve is moved
// up or down to fit the pooled model, so a job that ran on one size always lies on it.
//
// Approving or resuming a job first shows the records that peers will get, and labelling a job retracts it until those
// are confirmed. A page pins at most ten times a job's size, whereas karasu tune pin has no such limit.
package web
