package consortium

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node"
	"github.com/karasu-project/karasu/node/client"
	"github.com/karasu-project/karasu/node/config"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

const (
	catalogFile = "catalog.csv" // beside the homes
	syncTimeout = time.Minute
)

type daemon struct {
	*node.App
	conn  *client.Conn
	tuner karasuv1connect.TuneServiceClient
}

// withNode runs a node that knows the table's machine types in a temporary home, as [withDaemon] does.
func (t *Table) withNode(ctx context.Context, name string, use func(*daemon) error, changes ...func(*config.Config)) (err error) {
	dir, err := os.MkdirTemp("", "karasu-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	if err := t.writeCatalog(dir); err != nil {
		return err
	}
	return withDaemon(ctx, filepath.Join(dir, name), use, changes...)
}

// withDaemon runs a node in a new or copied home until use returns. It has default settings, apart from changes.
func withDaemon(ctx context.Context, dir string, use func(*daemon) error, changes ...func(*config.Config)) (err error) {
	home, release, err := config.TemporaryHome(dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, release()) }()
	if home.HasIdentity() { // copying does not preserve permissions
		err = errors.Join(os.Chmod(dir, 0o700), os.Chmod(home.IdentityFile(), 0o600)) //nolint:gosec // a directory
	} else {
		err = home.Init(filepath.Base(dir), config.InitOptions{Local: true, Listen: []string{"/ip4/127.0.0.1/tcp/0"}})
	}
	if err != nil {
		return err
	}
	cfg, err := config.Load(home)
	if err != nil {
		return err
	}
	cfg.Catalog.File = filepath.Join("..", catalogFile)
	for _, change := range changes {
		change(&cfg)
	}
	app, err := node.New(ctx, home, cfg, node.Options{})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, app.Stop(context.WithoutCancel(ctx))) }()
	if err := app.Start(ctx); err != nil {
		return err
	}
	conn := client.Unix(home.Socket(), client.Options{})
	return use(&daemon{app, conn, client.Service(conn, karasuv1connect.NewTuneServiceClient)})
}

func (d *daemon) api() karasuv1connect.KarasuServiceClient {
	return client.Service(d.conn, karasuv1connect.NewKarasuServiceClient)
}

func (d *daemon) importRuns(ctx context.Context, runs []model.Run) error {
	for request := range client.ImportRequests(runs) {
		if _, err := d.api().ImportRuns(ctx, connect.NewRequest(request)); err != nil {
			return err
		}
	}
	return nil
}

func (d *daemon) publish(ctx context.Context) error {
	_, err := client.Service(d.conn, karasuv1connect.NewApprovalServiceClient).ApproveJobs(ctx, connect.NewRequest(&karasuv1.ApproveJobsRequest{Future: true}))
	if err == nil {
		_, err = client.Service(d.conn, karasuv1connect.NewPublicationServiceClient).PublishPending(ctx, connect.NewRequest(&karasuv1.PublishPendingRequest{}))
	}
	return err
}

// consent agrees to publish the names of the programs that the node has searched, as its user does when a search asks.
// Like that question, it dismisses no doubt.
func (d *daemon) consent(ctx context.Context) error {
	approvals := client.Service(d.conn, karasuv1connect.NewApprovalServiceClient)
	res, err := approvals.PreviewApproval(ctx, connect.NewRequest(&karasuv1.PreviewApprovalRequest{}))
	if err != nil || len(res.Msg.GetAssumedTopics()) == 0 || len(res.Msg.GetDoubts()) > 0 {
		return err
	}
	_, err = approvals.ApproveJobs(ctx, connect.NewRequest(&karasuv1.ApproveJobsRequest{Jobs: res.Msg.GetJobs(), AssumedTopics: res.Msg.GetAssumedTopics()}))
	return err
}

// export publishes what is pending, and returns the envelopes of the node's own records.
func (d *daemon) export(ctx context.Context) ([][]byte, error) {
	if err := d.publish(ctx); err != nil {
		return nil, err
	}
	exported, err := client.Service(d.conn, karasuv1connect.NewCommonsServiceClient).ExportRecords(ctx, connect.NewRequest(&karasuv1.ExportRecordsRequest{}))
	if err != nil {
		return nil, err
	}
	return exported.Msg.GetEnvelopes(), nil
}

// receive connects to a new peer and waits for all records that it has published.
func (d *daemon) receive(ctx context.Context, peer *daemon) error {
	ctx, cancel := context.WithTimeout(ctx, syncTimeout)
	defer cancel()
	published, _ := peer.records()
	_, before := d.records()
	err := d.Network().Connect(ctx, fmt.Sprintf("%s/p2p/%s", peer.Network().Addrs()[0], peer.Network().ID()))
	if err != nil {
		return err
	}
	for ; ctx.Err() == nil; time.Sleep(20 * time.Millisecond) {
		err = d.Sync(ctx) // retried until the timeout
		if _, received := d.records(); received >= before+published {
			return nil
		}
	}
	return fmt.Errorf("receive a peer's %d records: %w", published, errors.Join(ctx.Err(), err))
}

func (d *daemon) records() (own, received int) {
	for _, topic := range d.Commons().Topics() {
		own, received = own+topic.Own, received+topic.Received
	}
	return own, received
}
