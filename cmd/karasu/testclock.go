//go:build testclock

package main

import _ "github.com/karasu-project/karasu/cmd/karasu/internal/clitest/clock" // tests shift the date
