package exchange

// Limits of one session. Anything over a limit is left for the next session.
const (
	// maxSessionTopics limits the topics that a peer may list at the start of a session. For comparison,
	// [DefaultMaxTopics] is 256.
	maxSessionTopics = 4096
	// maxSessionPatterns limits the patterns that a peer may list at the start of a session. A node has up
	// to 64 configured patterns, plus one for each topic added with [Exchange.Join].
	maxSessionPatterns = 512
	// maxSessionWants limits the number of records that one side sends in a session.
	maxSessionWants = 1 << 15
	// maxSessionBytes limits the total size of the records that one side sends in a session.
	maxSessionBytes = 32 << 20
	// admitBytes is how many bytes of received records are collected before they are validated and stored
	// as one batch.
	admitBytes = 512 << 10
	// idsPerFrame is the maximum number of record ids in a frame. It is low enough that the ids and the topic
	// name together fit in maxControlFrame bytes.
	idsPerFrame = 1900
	// topicsPerFrame keeps a frame of topics below maxControlFrame. Each
	// entry takes at most 220 bytes.
	topicsPerFrame = 256
)
