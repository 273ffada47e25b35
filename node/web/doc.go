// Package web renders the daemon's API as pages: [Server] serves them on loopback, and
// [WriteReport] writes the job pages to one file.
//
// Figures come from API messages and their wording from package report, which wording.go respells
// for a reader. form.go parses every form, and action.go applies those that change something. Each page embeds its
// styles and script, and loads nothing else. Page URLs and markup are not a stable interface.
package web
