package org

import (
	"errors"
	"slices"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/node/client"
	"github.com/karasu-project/karasu/node/config"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
	"github.com/karasu-project/karasu/store/commons"
)

// shouldNarrow reports whether the home should keep only the programs that it uses. That is for a new member of a large
// community. A home that has records from files or neighbours would lose them, and the hub could not return them.
func (j *communityJoin) shouldNarrow() (bool, error) {
	isNewMember := !j.settings.HasJoined() && j.settings.Network.KeepsEverythingByDefault()
	if !isNewMember || j.community.Records() <= config.LargeCommunity {
		return false, nil
	}
	if j.newHome {
		return true, nil
	}
	hasReceived, err := j.hasReceivedRecords()
	return !hasReceived, err
}

func (j *communityJoin) hasReceivedRecords() (bool, error) {
	daemon := client.Service(j.conn, karasuv1connect.NewKarasuServiceClient)
	status, err := daemon.Status(j.app.Ctx, connect.NewRequest(&karasuv1.StatusRequest{}))
	if err == nil {
		return status.Msg.GetReceivedRecords() > 0, nil
	}
	if !errors.As(err, new(*client.UnreachableError)) {
		return false, err
	}
	db, err := commons.OpenDB(j.home.CommonsDir(), commons.Options{})
	if err != nil {
		return false, err
	}
	return slices.ContainsFunc(db.Topics(), func(t commons.TopicCount) bool { return t.Received > 0 }), db.Close()
}
