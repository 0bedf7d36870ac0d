using System.Globalization;
using System.Text.Json;
using Amazon.Runtime;
using Amazon.SecurityToken;
using Amazon.SecurityToken.Model;
using Quorate.Cli.Text;
using IssuedCredentials = Amazon.SecurityToken.Model.Credentials;

namespace Quorate.Cli.S3;

/// <summary>An IAM role to assume.</summary>
internal sealed record Role(string Arn, string? SessionName, string? ExternalId = null, int? DurationSeconds = null);

/// <summary>
/// Gets temporary credentials from the token service (STS) or a container's agent. Token files are rotated, so each
/// attempt reads them again.
/// </summary>
internal sealed class CredentialServices(S3Settings settings, CancellationToken cancellationToken)
{
    private const string DefaultSessionName = "quorate";
    private const string EcsHost = "169.254.170.2", EksHost = "169.254.170.23", EksHostV6 = "[fd00:ec2::23]";
    private const int ResponseBytesMax = 1 << 20;

    public AccessKeys AssumeRole(Role role, string tokenFile) =>
        CallSts(role, new AnonymousAWSCredentials(), async (client, token) =>
        {
            var request = new AssumeRoleWithWebIdentityRequest
            {
                RoleArn = role.Arn,
                RoleSessionName = role.SessionName ?? DefaultSessionName,
                DurationSeconds = role.DurationSeconds,
                WebIdentityToken = ReadToken(tokenFile),
            };
            return (await client.AssumeRoleWithWebIdentityAsync(request, token)).Credentials;
        });

    public AccessKeys AssumeRole(Role role, AccessKeys source) => CallSts(role, source, async (client, token) =>
    {
        var request = new AssumeRoleRequest
        {
            RoleArn = role.Arn,
            RoleSessionName = role.SessionName ?? DefaultSessionName,
            DurationSeconds = role.DurationSeconds,
            ExternalId = role.ExternalId,
        };
        return (await client.AssumeRoleAsync(request, token)).Credentials;
    });

    /// <summary>Gets the credentials of an ECS task or of EKS Pod Identity; null if neither is configured.</summary>
    public AccessKeys? GetContainerCredentials()
    {
        var text = settings.Variable("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI") is { } path
            ? $"http://{EcsHost}/{path.TrimStart('/')}"
            : settings.Variable("AWS_CONTAINER_CREDENTIALS_FULL_URI");
        if (text is null)
        {
            return null;
        }

        if (!Uri.TryCreate(text, UriKind.Absolute, out var url)
            || !(url.Scheme == "https" || url.IsLoopback || url.Host is EcsHost or EksHost or EksHostV6))
        {
            throw new AwsException(
                "AWS_CONTAINER_CREDENTIALS_FULL_URI must be an https URL, or name loopback or the ECS or EKS agent");
        }

        using var http = new AwsHttp(url.Authority, settings.Time, usesProxy: false);
        http.Client.MaxResponseContentBufferSize = ResponseBytesMax;
        return http.Call(
            "get the container's credentials", token => CallAgentAsync(http.Client, url, token), AwsHttp.RequestTimeout,
            cancellationToken);
    }

    private static string ReadToken(string path)
    {
        try
        {
            return File.ReadAllText(path).Trim() is { Length: > 0 } text ? text : throw new IOException("it is empty");
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            throw new AwsException($"cannot read the token file {path}: {fault.Message}") { IsTransient = true };
        }
    }

    private async Task<AccessKeys> CallAgentAsync(HttpClient client, Uri url, CancellationToken token)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, url);
        var authorization = settings.Variable("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE") is { } file
            ? ReadToken(file)
            : settings.Variable("AWS_CONTAINER_AUTHORIZATION_TOKEN");
        if (authorization is not null)
        {
            request.Headers.TryAddWithoutValidation("Authorization", LogText.OneLine(authorization));
        }

        using var response = await client.SendAsync(request, token);
        using var json = JsonDocument.Parse(await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync(token));
        var expires = DateTimeOffset.TryParse(
            Field("Expiration"), CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var expiry);
        return AccessKeys.FromResponse(
            Field("AccessKeyId"), Field("SecretAccessKey"), Field("Token"), expires ? expiry.UtcDateTime : null);

        string? Field(string name) =>
            json.RootElement is { ValueKind: JsonValueKind.Object } root && root.TryGetProperty(name, out var value)
                ? value.ToString()
                : null;
    }

    private AccessKeys CallSts(
        Role role, AWSCredentials source,
        Func<AmazonSecurityTokenServiceClient, CancellationToken, Task<IssuedCredentials?>> send)
    {
        using var http = new AwsHttp(settings.StsEndpoint ?? "the AWS token service", settings.Time)
        {
            FindCaBundle = settings.FindCaBundle,
        };
        var config = new AmazonSecurityTokenServiceConfig { HttpClientFactory = http };
        settings.Apply(config, settings.StsEndpoint, S3Settings.DefaultRegion);
        using var client = new AmazonSecurityTokenServiceClient(source, config);
        return http.Call($"assume the role {role.Arn}", SendAsync, AwsHttp.RequestTimeout, cancellationToken);

        async Task<AccessKeys> SendAsync(CancellationToken token)
        {
            var issued = await send(client, token);
            return AccessKeys.FromResponse(
                issued?.AccessKeyId, issued?.SecretAccessKey, issued?.SessionToken, issued?.Expiration);
        }
    }
}
