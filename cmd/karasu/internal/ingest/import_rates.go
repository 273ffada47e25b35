package ingest

import (
	"fmt"
	"strings"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// checkSecondsStayPrivate returns an error if the daemon would publish the times for a unit of work
// in seconds. Records have no job names, so peers would take them for real runtimes.
func checkSecondsStayPrivate(a *cmdutil.App) error {
	const remedy = "a rate alone gives only relative runtimes, so nothing was stored; give the work of a real run with --work"
	daemon, err := a.Client()
	if err != nil {
		return err
	}
	preview, err := daemon.PreviewShare(a.Ctx, connect.NewRequest(&karasuv1.PreviewShareRequest{}))
	switch {
	case a.Ctx.Err() != nil:
		return errInterrupted
	case connect.CodeOf(err) == connect.CodePermissionDenied:
		return &fileError{fmt.Errorf("this token cannot read whether the daemon publishes runtimes in seconds, and %s", remedy)}
	case err != nil:
		return err
	}
	if settings := settingsThatPublishSeconds(preview.Msg.GetPolicy()); len(settings) > 0 {
		return &fileError{fmt.Errorf("the daemon publishes runtimes in seconds (%s), but %s", strings.Join(settings, ", "), remedy)}
	}
	return nil
}

// settingsThatPublishSeconds lists the keys under [share] that reveal the runtimes of a table's runs.
func settingsThatPublishSeconds(policy *karasuv1.SharePolicy) []string {
	var keys []string
	if policy.GetAbsoluteRuntimes() {
		keys = append(keys, "absolute_runtimes")
	}
	if policy.GetRuntimeModels() {
		keys = append(keys, "runtime_models")
	}
	if policy.GetBellamyWeights() {
		keys = append(keys, "bellamy_weights")
	}
	return keys
}
