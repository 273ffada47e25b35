package spark

import (
	"strings"

	"github.com/karasu-project/karasu/model/lazyregexp"
)

type nodeKind int

const (
	otherNode nodeKind = iota
	scanNode
	exchangeNode
	writeNode
)

// kindOf classifies an operator, including its Photon and GPU variants.
func kindOf(operator string) nodeKind {
	switch {
	case containsAny(operator, "InMemory", "LocalTable", "ExistingRDD", "OneRow", "Broadcast", "Reused"):
		return otherNode
	case strings.Contains(operator, "Scan"):
		return scanNode
	case strings.Contains(operator, "Exchange"):
		return exchangeNode
	case containsAny(operator, "InsertInto", "AsSelect", "SaveInto", "AppendData", "Overwrite", "ReplaceData", "WriteInto"):
		return writeNode
	}
	return otherNode
}

// maxNodeText bounds how much of a node's description is searched.
const maxNodeText = 4096

var (
	expressionID = lazyregexp.New(`#\d+L?`)
	storagePath  = lazyregexp.New(`(?:^|[\s\[(=])([a-z][a-z0-9]*:/[^\s,\])?;]*)`)
	password     = lazyregexp.New(`//[^/:@]*:[^@]*@`)
	tableName    = lazyregexp.New("(`[^`]+`(?:\\.`[^`]+`)*)|table=([\\w.]+)|, (\\w+\\.\\w+(?:\\.\\w+)?),")
	scannedTable = lazyregexp.New(`^\w*Scan (?:\w+ )?(\w+(?:\.\w+)+)\s*$`)
	partitioning = lazyregexp.New(`(?:hash|range)partitioning\((.*), \d+\)`)
	sortOrder    = lazyregexp.New(` (?:ASC|DESC) NULLS (?:FIRST|LAST)`)
)

// firstPath returns the first storage URI in a text, without credentials.
func firstPath(text string) string {
	if m := storagePath.FindStringSubmatch(clip(text, maxNodeText)); m != nil {
		return cleanName(password.ReplaceAllString(m[1], "//"))
	}
	return ""
}

// target is the table or path of a write.
func (n planNode) target() string {
	if m := tableName.FindStringSubmatch(clip(n.text, maxNodeText)); m != nil {
		return cleanName(strings.ReplaceAll(m[1]+m[2]+m[3], "`", ""))
	}
	return firstPath(n.text)
}

// location is the table or path of a scan.
func (n planNode) location() string {
	if m := scannedTable.FindStringSubmatch(clip(n.name, maxNodeText)); m != nil {
		return cleanName(m[1])
	}
	return firstPath(clip(n.metadata.Location, maxNodeText) + " " + clip(n.text, maxNodeText))
}

// source is equal for scans of the same data: one location and the same partitions. It is
// empty where the plan does not show that.
func (n planNode) source() string {
	key := n.metadata.Location + n.metadata.PartitionFilters
	switch {
	case strings.HasSuffix(n.metadata.Location, "..."), n.location() == "": // abbreviated
		return ""
	case n.metadata.Location == "": // Hive and DataSource V2 list filters in the description
		key = n.text
	}
	return expressionID.ReplaceAllString(clip(n.name+key, maxNodeText), "")
}

// keys are the columns that an exchange partitions by.
func (n planNode) keys() string {
	m := partitioning.FindStringSubmatch(clip(n.text, maxNodeText))
	if m == nil {
		return ""
	}
	return cleanName(sortOrder.ReplaceAllString(expressionID.ReplaceAllString(m[1], ""), ""))
}
