"""Signature Version 4 by botocore, for requests that are signed once and sent often."""


def signed_headers(env, method, url, payload):
    from botocore.auth import S3SigV4Auth
    from botocore.awsrequest import AWSRequest
    from botocore.credentials import Credentials
    request = AWSRequest(method=method, url=url, data=payload)
    credentials = Credentials(env["AWS_ACCESS_KEY_ID"], env["AWS_SECRET_ACCESS_KEY"])
    S3SigV4Auth(credentials, "s3", env["AWS_DEFAULT_REGION"]).add_auth(request)
    return dict(request.headers.items())
