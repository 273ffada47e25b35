// Package commons stores the signed records that organisations share. It keeps both this node's
// records and received records, in a Badger database of their own. It has no access to private runs.
//
// Every record that the database returns has passed [Open], which validates the signature and every
// field except the body. [DB.Put] also checks the record's dates with [Record.CheckTime]. It does not
// check the body, so the caller must call [ValidateBody] first.
//
// # Authors and writers
//
// A record's author is an organisation. The organisation either signs with its own key, or issues a
// [Delegation] that lets a host sign for it. The delegation gives the host a [Writer] name, which
// keeps the host's records apart from the records of other hosts. A [Revocation] cancels the
// delegations to one host. Each delegation also carries an epoch, which is a counter kept by the
// organisation. A [Rotation] raises the epoch, and so cancels all earlier delegations. Delegations,
// revocations and rotations are published on the control topic, which every node joins.
//
// # Revisions
//
// Records with the same author, writer, topic and key form a slot. Within a slot, the highest
// revision replaces all others. A retraction is a revision without a body, which withdraws the
// record. Signing two different bodies with the same revision is called equivocation. Both records
// are then kept as proof, and neither is used. The outcome does not depend on the order in which
// records arrive.
//
// A record is usable if it is the only record in its slot, is not a retraction, has not expired and is
// not covered by an [Exclusion].
//
// # Models
//
// A model's family names its type and encoding, such as "bellamy/2". A node stores and forwards
// models of unknown families, but does not use them.
package commons
