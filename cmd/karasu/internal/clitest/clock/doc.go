// Package clock shifts the date of a program that imports it, by the seconds in $KARASU_TEST_CLOCK_SHIFT. Tests
// use it to open a home on the day that it was made, when its records and tokens were still valid.
//
// Only the tests' build of karasu has it, through the tag testclock. It works on Linux on amd64. Timers,
// the times of files and other programs keep the real clock.
package clock
