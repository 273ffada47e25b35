// Package commons stores the signed records that organisations share, both this
// node's and received ones, in a separate Badger database.
//
// It has no access to private runs. Every record that it returns has passed
// [Open], which validates the signature, the fields and the topic. [DB.Put]
// also calls [Record.CheckTime]. The caller must validate the body beforehand,
// with [ValidateBody].
//
// Among the records with the same author, topic and key, the highest revision
// takes effect. Two bodies under one revision are equivocation: both are kept
// as proof and neither is used. The outcome does not depend on the order in
// which records arrive.
package commons
