package bucket

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials/ec2rolecreds"
	"github.com/minio/minio-go/v7/pkg/credentials"
)

var errNoAWSCredentials = errors.New("no AWS credentials")

func loadAWSConfig(ctx context.Context) (aws.Config, error) {
	return config.LoadDefaultConfig(ctx, config.WithDefaultRegion("us-east-1"), // STS needs one
		config.WithCredentialsCacheOptions(func(o *aws.CredentialsCacheOptions) { o.ExpiryWindow = time.Minute }))
}

// profileEndpoint returns the endpoint_url of the profile's section for S3, or else of the profile; "" is none.
func profileEndpoint(ctx context.Context, c aws.Config) string {
	if ignored, _, _ := config.GetIgnoreConfiguredEndpoints(ctx, c.ConfigSources); ignored {
		return ""
	}
	for _, source := range c.ConfigSources {
		if profile, isProfile := source.(config.SharedConfig); isProfile {
			ofS3, _, _ := profile.GetServiceBaseEndpoint(ctx, "S3") // a look-up in a map
			return cmp.Or(ofS3, profile.BaseEndpoint)
		}
	}
	return ""
}

// awsCredentials selects one source of credentials, as the AWS CLI does, and returns its error
// instead of continuing under another identity.
func awsCredentials(ctx context.Context, c aws.Config) (*credentials.Credentials, error) {
	p := awsProvider{c.Credentials}
	if _, err := p.retrieve(ctx); err != nil {
		if aws.IsCredentialsProvider(c.Credentials, (*ec2rolecreds.Provider)(nil)) { // nothing else is configured
			err = errNoAWSCredentials
		}
		return nil, err
	}
	return credentials.New(p), nil
}

// awsProvider adapts the AWS SDK's credentials to minio-go.
type awsProvider struct{ source aws.CredentialsProvider }

func (p awsProvider) retrieve(ctx context.Context) (credentials.Value, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	c, err := p.source.Retrieve(ctx)
	return credentials.Value{AccessKeyID: c.AccessKeyID, SecretAccessKey: c.SecretAccessKey, SessionToken: c.SessionToken, SignerType: credentials.SignatureV4}, err
}

func (p awsProvider) Retrieve() (credentials.Value, error) { return p.retrieve(context.Background()) }

func (p awsProvider) RetrieveWithCredContext(*credentials.CredContext) (credentials.Value, error) {
	return p.Retrieve()
}

// IsExpired is always true, because the source has its own cache.
func (awsProvider) IsExpired() bool { return true }
