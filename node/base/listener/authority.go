package listener

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"net"
	"time"

	"golang.org/x/net/idna"
)

// Authority is a daemon's own certificate with its key. Clients trust it as their only root, and it signs a server
// certificate for whichever name a client has dialled. So every TLS library verifies the daemon in the ordinary way,
// also under an alias and after a move to another host.
type Authority struct{ pair tls.Certificate }

// NewAuthorityPEM returns a new self-signed certificate, followed by its private key. It does not expire, because
// that would silently end the tuning of every job.
func NewAuthorityPEM() ([]byte, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	template := &x509.Certificate{
		Subject:   pkix.Name{CommonName: "Karasu API " + rand.Text()},
		NotBefore: time.Now().Add(-24 * time.Hour),                  // clients' clocks may be behind
		NotAfter:  time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC), // RFC 5280, section 4.1.2.5
		KeyUsage:  x509.KeyUsageCertSign, IsCA: true, BasicConstraintsValid: true, MaxPathLenZero: true,
	}
	cert, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, err
	}
	private, err := x509.MarshalPKCS8PrivateKey(key)
	return append(CertificatePEM(cert), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private})...), err
}

// ParseAuthority reads the result of [NewAuthorityPEM].
func ParseAuthority(text []byte) (*Authority, error) {
	pair, err := tls.X509KeyPair(text, text)
	if err != nil {
		return nil, err
	}
	return &Authority{pair}, nil
}

// Certificate returns the public part, in DER.
func (a *Authority) Certificate() []byte { return a.pair.Leaf.Raw }

// TLSConfig returns the configuration of a server. Its certificate has the name that a client has sent, and the
// connection's local address. A client sends no name if it has dialled an IP address, and Java sends none that lacks
// a dot. So the certificate also has public, the name or address under which the server is known, unless that is empty.
func (a *Authority) TLSConfig(public string) (*tls.Config, error) {
	public, err := idna.ToASCII(public) // a certificate has only ASCII names
	if err != nil {
		return nil, err
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	root := a.pair.Leaf
	issue := func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
		template := &x509.Certificate{
			Subject: pkix.Name{CommonName: "Karasu daemon"}, NotBefore: root.NotBefore, NotAfter: root.NotAfter,
			KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
		}
		if hello.ServerName != "" {
			template.DNSNames = []string{hello.ServerName}
		}
		if local, isTCP := hello.Conn.LocalAddr().(*net.TCPAddr); isTCP {
			template.IPAddresses = []net.IP{local.IP}
		}
		if ip := net.ParseIP(public); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
		} else if public != "" && public != hello.ServerName {
			template.DNSNames = append(template.DNSNames, public)
		}
		cert, err := x509.CreateCertificate(rand.Reader, template, root, key.Public(), a.pair.PrivateKey)
		// The root is sent too, so that a new client can find it by its fingerprint.
		return &tls.Certificate{Certificate: [][]byte{cert, root.Raw}, PrivateKey: key}, err
	}
	return &tls.Config{MinVersion: tls.VersionTLS12, GetCertificate: issue}, nil
}

// CertificatePEM converts a certificate from DER.
func CertificatePEM(der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
}

// Fingerprint returns "sha256:" and the hash of a certificate in DER, in hex.
func Fingerprint(der []byte) string { return fmt.Sprintf("sha256:%x", sha256.Sum256(der)) }

// IsLoopback reports whether a host name or IP address stays on this machine.
func IsLoopback(host string) bool { return host == "localhost" || net.ParseIP(host).IsLoopback() }
