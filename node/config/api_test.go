package config

import "testing"

func TestWhichAPIUsesItsOwnCertificate(t *testing.T) {
	for c, want := range map[APIConfig]bool{
		{}: false, {TCP: "127.0.0.1:1"}: false, {TCP: "[::1]:1"}: false, {TCP: "localhost:1"}: false,
		{TCP: ":1"}: true, {TCP: "0.0.0.0:1"}: true, {TCP: "10.0.0.1:1"}: true, {TCP: "karasu.test:1"}: true,
		{TCP: ":1", TLSCert: "cert.pem"}: false, {TCP: ":1", PlainHTTP: new(true)}: false, {TCP: ":1", KeepsPlainHTTP: true}: false,
		{TCP: "127.0.0.1:1", PlainHTTP: new(false)}: true,
	} {
		if got := c.UsesOwnCertificate(); got != want {
			t.Errorf("%+v: %t", c, got)
		}
	}
}
