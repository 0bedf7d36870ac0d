using System.Net;
using System.Text.Json.Nodes;

namespace Quorate.TestKit;

/// <summary>SeaweedFS on loopback with one bucket. Its S3 gateway is a separate process, which can be killed.</summary>
/// <param name="folder">Holds its data and logs.</param>
/// <param name="firstPort">The first of <see cref="Ports"/> free ports.</param>
public sealed class S3Server(string folder, int firstPort) : IDisposable
{
    public const string Program = "weed";
    public const string Bucket = "backups";
    public const int Ports = 8;

    private const string AccessKey = "test-access-key", SecretKey = "test-secret-key";
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });

    // The path of a Unix socket must be short.
    private readonly DirectoryInfo _sockets = Directory.CreateTempSubdirectory("quorate-s3-");
    private ChildProcess? _storage, _gateway;

    public int GatewayPort => firstPort + 6;

    /// <summary>The variables for a client of this server.</summary>
    public string[] Variables => VariablesFor(UrlOf(6));

    /// <summary>
    /// The environment variables, as <c>NAME=VALUE</c>, that make the AWS SDK contact only this endpoint.
    /// </summary>
    public static string[] VariablesFor(string endpoint) =>
    [
        $"AWS_ENDPOINT_URL={endpoint}", "AWS_ENDPOINT_URL_S3=", "AWS_REGION=us-east-1",
        $"AWS_ACCESS_KEY_ID={AccessKey}", $"AWS_SECRET_ACCESS_KEY={SecretKey}", "AWS_SESSION_TOKEN=",
        "AWS_EC2_METADATA_DISABLED=true", "no_proxy=127.0.0.1",
    ];

    /// <summary>
    /// Wraps a build's command line so that it runs with the environment variables for this S3 server.
    /// </summary>
    public Build Apply(Build build) => new(["env", .. Variables, .. build.Command]);

    public async Task StartAsync()
    {
        Directory.CreateDirectory(folder);
        await File.WriteAllTextAsync(Path.Combine(folder, "s3.json"), $$"""
            {"identities": [{"name": "test", "actions": ["Read", "Write", "List"],
              "credentials": [{"accessKey": "{{AccessKey}}", "secretKey": "{{SecretKey}}"}]}]}
            """);
        _storage = Start(
            "server", $"-dir={folder}", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false",
            "-master.peers=none", $"-master.port={firstPort}", $"-master.port.grpc={firstPort + 1}",
            $"-volume.port={firstPort + 2}", $"-volume.port.grpc={firstPort + 3}", "-volume.max=30",
            "-filer", $"-filer.port={firstPort + 4}", $"-filer.port.grpc={firstPort + 5}",
            $"-filer.localSocket={_sockets.FullName}/filer");

        // Storing a file under /buckets/NAME creates the bucket, and also proves that the volumes are ready.
        await WaitAsync(_storage, () => AddObjectAsync("ready", "1"));
        await StartGatewayAsync();
    }

    /// <summary>Stores an object in the bucket. An empty one does not wait for SeaweedFS to add volumes.</summary>
    public async Task AddObjectAsync(string key, string text = "")
    {
        using var response = await _http.PutAsync($"{UrlOf(4)}/buckets/{Bucket}/{key}", new StringContent(text));
        response.EnsureSuccessStatusCode();
    }

    /// <summary>Returns the size of each object in a folder of the bucket, by name.</summary>
    public async Task<SortedDictionary<string, long>> ListAsync(string path)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"{UrlOf(4)}/buckets/{Bucket}/{path}/?limit=100000");
        request.Headers.Add("Accept", "application/json");
        using var response = await _http.SendAsync(request);
        var listing = response.StatusCode == HttpStatusCode.NotFound
            ? null
            : JsonNode.Parse(await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync());
        var sizes = (listing?["Entries"]?.AsArray() ?? []).ToDictionary(
            static entry => Path.GetFileName((string)entry!["FullPath"]!), static entry => (long)entry!["FileSize"]!);
        return new(sizes, StringComparer.Ordinal);
    }

    public Task StartGatewayAsync()
    {
        _gateway = Start(
            "s3", "-ip.bind=127.0.0.1", $"-port={GatewayPort}", $"-port.grpc={firstPort + 7}", "-port.iceberg=0",
            $"-filer=127.0.0.1:{firstPort + 4}.{firstPort + 5}", $"-config={folder}/s3.json",
            $"-localSocket={_sockets.FullName}/s3");
        return WaitAsync(_gateway, () => _http.GetStringAsync($"{UrlOf(6)}/healthz"));
    }

    public void KillGateway() => Interlocked.Exchange(ref _gateway, null)?.Dispose();

    public void Dispose()
    {
        KillGateway();
        _storage?.Dispose();
        _http.Dispose();
        _sockets.Delete(recursive: true);
    }

    private static Task WaitAsync(ChildProcess process, Func<Task> probe) =>
        Cluster.WaitAsync("response from SeaweedFS", TimeSpan.FromMinutes(2), async () =>
        {
            try
            {
                await probe();
                return true;
            }
            catch (HttpRequestException)
            {
                return process.IsRunning ? false : throw new IOException($"SeaweedFS exited:\n{process.Output}");
            }
        });

    private ChildProcess Start(params string[] arguments) => new(
        [Program, "-logtostderr=true", .. arguments], [("AWS_EC2_METADATA_DISABLED", "true")],
        logFile: Path.Combine(folder, $"{arguments[0]}.log"));

    private string UrlOf(int offset) => $"http://127.0.0.1:{firstPort + offset}";
}
