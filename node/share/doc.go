// Package share decides what an organisation publishes, and in which form.
//
// It turns private runs into aggregated summaries and small models, as far as a [Policy] allows. It then
// signs them and stores them in the commons. It is the only package that handles both private runs and
// shared records.
//
// The package uses these terms:
//
//   - A [Draft] is a record that has not been signed yet.
//   - A producer builds the drafts for certain kinds of record, such as stage models.
//   - A slot is a topic and a record key. Each new revision replaces the previous record in its slot.
//   - A batch is the publication of all changed records at a scheduled time, by default once a day.
//   - A family is a model type together with its encoding, such as "bellamy/2".
//
// # Adding a summary field
//
// Released nodes ignore a field that they do not know, and relay the record unchanged. The field must be opt-in,
// because an upgrade never publishes more than before.
//
//  1. Add it to RunSummary or ConfigurationSummary in record.proto, and its switch to SharePolicy in api.proto.
//     Run make generate.
//  2. Add it to model.Summary or model.Point, and bound it in Validate. Its zero value must mean "not published".
//  3. Copy it in EncodeSummary and DecodeSummary (store/commons/body.go).
//  4. Compute it in summarize.go and round it in quantiseSummary; nothing else rounds it.
//  5. Add the switch to [Policy], and clear the field in draft unless the switch is on. Noise protects only
//     runtimes, so also clear a field that reveals them while epsilon is set.
//  6. Add the switch to the cache's settings in source.go, or changing it will not update stored drafts.
//  7. Add it to ShareConfig, Config.Policy and the commented file in node/config, and to [Policy.Message]
//     and report.OptIns.
//  8. Print the field in printSummary (node/report/record.go), so that the preview shows it. Models find it in
//     search.Support.Summary.
//  9. Describe it in the privacy guide, the threat model and the configuration reference.
//
// # Adding a kind of record
//
// A new kind must be opt-in too.
//
//  1. Add the message and its RecordKind to record.proto, and a field of that type to PreviewedRecord (api.proto)
//     and GetRecordResponse (operations.proto). Run make generate.
//  2. In store/commons, write a validator and add a row to kinds.go. Add the kind to RelayedUnchecked there, so that
//     released nodes are not penalised for relaying an invalid body.
//  3. Write a producer and add a row to producers.go. Approval and the row's topic rule are enforced for it, but the
//     producer itself must apply minimum_runs, epsilon and rounding (quantise.go).
//  4. Add its switch to [Policy] and config.Config, and describe it in the privacy guide.
package share
