using System.Collections.Concurrent;
using System.Text;
using System.Text.RegularExpressions;
using System.Web;
using Microsoft.AspNetCore.Http;
using Quorate.Cli.S3;
using Quorate.Cli.Tests.Fakes;
using Quorate.Cli.Tests.Processes;

namespace Quorate.Cli.Tests.Backups;

/// <summary>
/// Credentials from a mock token service. Each key that it issues records how it was obtained: "t1.web.backup" is the
/// role "backup", assumed by the role "web", which was assumed with the token "t1".
/// </summary>
public sealed class S3CredentialTests : IAsyncLifetime
{
    private const string Arn = "arn:aws:iam::000000000000:role/";
    private const string WebIdentity = $"AWS_ROLE_ARN={Arn}web AWS_WEB_IDENTITY_TOKEN_FILE=TOKEN";
    private const string Agent = "AWS_CONTAINER_CREDENTIALS_FULL_URI=STS AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE=TOKEN";
    private const string Keys = "AWS_ACCESS_KEY_ID=env AWS_SECRET_ACCESS_KEY=hunter2";

    private readonly TempFolder _home = new();
    private readonly ConcurrentQueue<string> _signers = [];
    private readonly RetryClock _clock = new();
    private readonly FakeS3 _s3 = new();
    private FakeNode _sts = null!;
    private Func<HttpContext, Func<Task>, Task> _intercept = static (_, serve) => serve();
    private Func<DateTimeOffset> _expiry = null!;

    private string TokenFile => Path.Combine(_home, "token");

    public async Task InitializeAsync()
    {
        await _s3.StartAsync();
        _sts = await FakeNode.StartAsync((seen, response) =>
            _intercept(response.HttpContext, () => IssueAsync(seen, response)));
        _expiry = () => _clock.GetUtcNow().AddHours(1);
        _s3.Reject = request =>
        {
            var signer = SignerOf(request);
            _signers.Enqueue(signer);
            return signer.Contains('.') && request.Headers["x-amz-security-token"] != $"session-{signer}" ? 403 : null;
        };
        RotateToken("t1");
        var folder = Directory.CreateDirectory(Path.Combine(_home, ".aws")).FullName;
        File.WriteAllText(Path.Combine(folder, "credentials"), """
            [keys]
            aws_access_key_id = file # a comment
            aws_secret_access_key = hunter2
            [self]
            aws_access_key_id=own
            aws_secret_access_key=hunter2
            """);
        File.WriteAllText(Path.Combine(folder, "config"), $"""
            [profile web]
            role_arn = {Arn}web
            web_identity_token_file = {TokenFile}
            [profile chain]
            role_arn = {Arn}backup
            source_profile = web
            [profile self]
            role_arn = {Arn}backup
            source_profile = self
            [profile env]
            role_arn = {Arn}backup
            credential_source = Environment
            [profile pod]
            role_arn = {Arn}backup
            credential_source = EcsContainer
            external_id = -external
            duration_seconds = 900
            [profile cycle]
            role_arn = {Arn}backup
            source_profile = cycle
            [profile sso]
            sso_role_name = admin
            [profile process]
            credential_process = cat '{TokenFile}'
            """);
    }

    public async Task DisposeAsync()
    {
        await _sts.DisposeAsync();
        await _s3.DisposeAsync();
        _home.Dispose();
    }

    [Theory]
    [InlineData($"{Keys} {WebIdentity}", "env")]
    [InlineData($"{WebIdentity} {Agent}", "t1.web")]
    [InlineData(Agent, "t1.agent")]
    [InlineData("AWS_PROFILE=keys", "file")]
    [InlineData("AWS_PROFILE=web", "t1.web")]
    [InlineData("AWS_PROFILE=self", "own.backup")]
    [InlineData($"AWS_PROFILE=chain {WebIdentity}", "t1.web.backup")]
    [InlineData($"AWS_PROFILE=env {Keys}", "env.backup")]
    [InlineData($"AWS_PROFILE=pod {Agent}", "t1.agent.backup-external900")]
    public void First_configured_source_signs_the_requests(string variables, string signer)
    {
        using var bucket = Open(variables);

        Assert.Equal(signer, SignerAfter(bucket, minutes: 0));
    }

    [FactNeeding(Needs.Linux)]
    public void Credential_process_is_run()
    {
        RotateToken("""{"Version": 1, "AccessKeyId": "process", "SecretAccessKey": "hunter2"}""");
        using var bucket = Open("AWS_PROFILE=process");

        Assert.Equal("process", SignerAfter(bucket, minutes: 0));
    }

    [Theory]
    [InlineData("AWS_PROFILE=default", "found no AWS credentials")]
    [InlineData($"AWS_ACCESS_KEY_ID=env {Agent}", "AWS_SECRET_ACCESS_KEY is not")]
    [InlineData($"AWS_WEB_IDENTITY_TOKEN_FILE=TOKEN {Agent}", "AWS_ROLE_ARN is not")]
    [InlineData($"{WebIdentity}.gone {Agent}", "cannot read the token file")]
    [InlineData($"AWS_PROFILE=typo {Agent}", "'typo' does not exist")]
    [InlineData("AWS_PROFILE=cycle", "source_profile cycle")]
    [InlineData("AWS_PROFILE=env", "a credential_source that has credentials")]
    [InlineData("AWS_PROFILE=sso", "uses SSO")]
    public void Broken_source_is_reported_and_no_other_is_used(string variables, string error)
    {
        using var bucket = Open(variables);

        Assert.Contains(error, Assert.Throws<AwsException>(() => bucket.List(default)).Message);
        Assert.Empty(_signers);
    }

    [Theory]
    [InlineData(WebIdentity, "web")]
    [InlineData("AWS_PROFILE=chain", "web.backup")]
    [InlineData(Agent, "agent")]
    public void Credentials_are_renewed_before_they_expire_and_outlast_a_short_outage(string variables, string role)
    {
        using var bucket = Open(variables);
        bucket.List(default);

        RotateToken("t2");
        Assert.Equal($"t1.{role}", SignerAfter(bucket, minutes: 29));
        Assert.Equal($"t2.{role}", SignerAfter(bucket, minutes: 2));

        RotateToken("t3");
        _intercept = static (http, _) => FakeS3.FailAsync(http.Response, 403, "AccessDenied");
        Assert.Equal($"t2.{role}", SignerAfter(bucket, minutes: 59));
        Assert.Contains("The reason", Assert.Throws<AwsException>(() => SignerAfter(bucket, minutes: 2)).Message);

        _intercept = static (_, serve) => serve();
        Assert.Equal($"t3.{role}", SignerAfter(bucket, minutes: 0));

        RotateToken("t4");
        _s3.Intercept = (http, serve) =>
            SignerOf(http.Request) == $"t3.{role}" ? FakeS3.FailAsync(http.Response, 400, "ExpiredToken") : serve();
        Assert.Equal($"t4.{role}", SignerAfter(bucket, minutes: 0));
    }

    [Theory]
    [MemberData(nameof(BadResponses.Kinds), MemberType = typeof(BadResponses))]
    [Trait("Tier", "System")]
    public void Bad_response_is_reported_in_one_line_without_secrets(string kind)
    {
        _intercept = (http, serve) => BadResponses.SendAsync(kind, http, serve);
        foreach (var variables in (string[])[WebIdentity, "AWS_PROFILE=self", Agent])
        {
            using var bucket = Open(variables);

            var error = Assert.Throws<AwsException>(() => bucket.List(default)).Message;

            Assert.Matches("^cannot (assume the role|get the container's)", error);
            Assert.DoesNotMatch(@"\p{Cc}|Exception|Object reference|hunter2", error);
        }
    }

    // The mock S3 is also the HTTP proxy, so that the bucket's host name needs no DNS.
    [Theory]
    [Trait("Tier", "System")]
    [InlineData(WebIdentity, "web")]
    [InlineData("AWS_PROFILE=chain", "web.backup")]
    [InlineData(Agent, "agent")]
    public async Task Executable_uses_a_rotating_token_a_kms_key_and_a_virtual_host(string variables, string role)
    {
        var (endpoint, uploads) = (Ports.TakeAddress(), new ConcurrentQueue<string>());
        _expiry = static () => DateTimeOffset.UtcNow.AddSeconds(2);
        _s3.Intercept = (http, serve) =>
        {
            var (request, headers) = (http.Request, http.Request.Headers);
            request.Path = $"/{request.Host.Host.Split('.')[0]}{request.Path}";
            uploads.Enqueue($"{request.Host.Host} {SignerOf(request)} {headers["x-amz-server-side-encryption"]} "
                + headers["x-amz-server-side-encryption-aws-kms-key-id"]);
            return serve();
        };
        (string, string)[] environment =
        [
            .. VariablesFor($"{variables} AWS_ENDPOINT_URL_S3={_s3.Url.Replace("127.0.0.1", "localhost")} "
                    + $"http_proxy={_s3.Url} QUORATE_BACKUP_S3_ADDRESSING=virtual QUORATE_BACKUP_S3_KMS_KEY_ID=manual")
                .Concat(_s3.Variables).Reverse().Select(static pair => (pair.Split('=')[0], pair.Split('=')[1])),
        ];

        using var node = QuorateProcess.StartWith(
            environment, "serve", "--in-memory", $"--listen-peer-urls=http://{Ports.TakeAddress()}",
            $"--listen-client-urls=http://{endpoint}", "--backup-dir=s3://bucket/p", "--backup-interval=1s",
            "--backup-s3-kms-key-id=scheduled");
        node.AwaitLine("Saved the backup");
        RotateToken("t2");
        await TestKit.Cluster.WaitAsync("backup with the new token", TimeSpan.FromMinutes(1), () =>
            Task.FromResult(uploads.Contains($"bucket.localhost t2.{role} aws:kms scheduled")));
        using var save = QuorateProcess.StartWith(
            environment, "snapshot", "save", "s3://bucket/a.db", "--endpoints", endpoint, "--wait=1m");

        Assert.True(await save.AwaitExitAsync(TimeSpan.FromMinutes(2)) == 0, save.Output);
        Assert.Contains($"bucket.localhost t2.{role} aws:kms manual", uploads);
    }

    private static string SignerOf(HttpRequest request) =>
        Regex.Match($"{request.Headers.Authorization}", "Credential=([^/]+)").Groups[1].Value;

    private Task IssueAsync(SeenRequest seen, HttpResponse response)
    {
        var (request, expiry) = (response.HttpContext.Request, $"{_expiry().UtcDateTime:s}Z");
        if (seen.Method == "GET")
        {
            return response.WriteAsync($$"""
                {"SecretAccessKey": "hunter2", "AccessKeyId": "{{request.Headers.Authorization}}.agent",
                 "Token": "session-{{request.Headers.Authorization}}.agent", "Expiration": "{{expiry}}"}
                """);
        }

        var form = HttpUtility.ParseQueryString(Encoding.UTF8.GetString(seen.Body));
        var key = $"{form["WebIdentityToken"]}{SignerOf(request)}.{form["RoleArn"]![Arn.Length..]}"
            + form["ExternalId"] + form["DurationSeconds"];
        return response.WriteAsync($"""
            <{form["Action"]}Response><{form["Action"]}Result><Credentials>
              <SecretAccessKey>hunter2</SecretAccessKey><AccessKeyId>{key}</AccessKeyId>
              <SessionToken>session-{key}</SessionToken><Expiration>{expiry}</Expiration>
            </Credentials></{form["Action"]}Result></{form["Action"]}Response>
            """);
    }

    private void RotateToken(string token)
    {
        File.WriteAllText($"{TokenFile}.new", $"{token}\n");
        File.Move($"{TokenFile}.new", TokenFile, overwrite: true);
    }

    // The empty values hide any credentials that a child process would inherit.
    private string[] VariablesFor(string variables) =>
    [
        .. $"{variables} AWS_ENDPOINT_URL_STS=STS".Split(' ')
            .Select(pair => pair.Replace("=TOKEN", $"={TokenFile}").Replace("=STS", $"=http://{_sts.Endpoint}")),
        $"HOME={_home}", "AWS_ACCESS_KEY_ID=", "AWS_SECRET_ACCESS_KEY=", "AWS_PROFILE=", "AWS_CONFIG_FILE=",
        "AWS_SHARED_CREDENTIALS_FILE=", "AWS_WEB_IDENTITY_TOKEN_FILE=", "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI=",
    ];

    private S3Destination Open(string variables) => _s3.Open(_clock, VariablesFor(variables));

    private string SignerAfter(S3Destination bucket, int minutes)
    {
        _clock.Advance(TimeSpan.FromMinutes(minutes));
        bucket.List(default);
        return _signers.Last();
    }
}
