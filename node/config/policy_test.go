package config_test

import (
	"reflect"
	"testing"

	"github.com/karasu-project/karasu/node/config"
)

func TestANewHomeHasTheStatedPolicy(t *testing.T) {
	home, err := config.LocateHome(t.TempDir(), nil)
	if err != nil {
		t.Fatal(err)
	}
	if err := home.Init("acme", config.InitOptions{Local: true, Listen: []string{"/ip4/127.0.0.1/tcp/0"}}); err != nil {
		t.Fatal(err)
	}
	settings, err := config.Load(home)
	if err != nil {
		t.Fatal(err)
	}
	if policy, err := settings.Policy(); err != nil || !reflect.DeepEqual(policy, config.PolicyOfNewHome()) {
		t.Errorf("a new home has the policy %+v (%v), want %+v", policy, err, config.PolicyOfNewHome())
	}
}
