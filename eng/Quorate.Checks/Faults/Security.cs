using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Quorate.Protocol;

namespace Quorate.Checks;

/// <summary>
/// Checks that three nodes with mutual TLS and authentication keep serving.
/// rotation: all certificates are replaced four times under load. No request may fail.
/// storm: bad logins and stalled handshakes for --seconds. The leader must stay, and a good client's p99 must be within
/// 5x of its quiet p99.
/// </summary>
internal sealed class Security(CheckContext context) : ICheck
{
    private const int SlowdownMax = 5;
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);
    private readonly string[] _parts = context.Parts("rotation", "storm");
    private readonly int _seconds = Math.Max(1, context.Number("--seconds", 20, whenShort: 4));
    private readonly Certificates _live = new(context.Build, Path.Combine(context.Folder, "live"));
    private readonly Certificates _nextCa = new(context.Build, Path.Combine(context.Folder, "next-ca"));
    private Metadata _root = [], _user = [];
    private int _requests;

    // Created lazily, because the cluster's certificates must be issued first.
    private Cluster Cluster => field ??= context.NewCluster(nodes: 3, certificates: _live);

    public Task<string?> FindSkipReasonAsync() => Prerequisites.UnixAsync();

    public async Task<bool> RunAsync()
    {
        await _live.IssueAsync();

        // The last rotation switches to a second CA. Make every node and client trust that CA from the start.
        await _nextCa.IssueAsync();
        File.AppendAllText(_live.CaFile, File.ReadAllText(_nextCa.CaFile));

        Cluster.Flags = context.StableLeaderFlags;
        foreach (var node in Cluster.Nodes)
        {
            Cluster.Start(node);
        }

        await Cluster.WaitForHealthAsync(Patience);
        using var admin = Cluster.OpenChannel(Cluster.Nodes[0]);
        await Accounts.EnableAsync(admin);
        _root = Accounts.Headers(await Accounts.LoginAsync(admin, Accounts.Root));
        _user = Accounts.Headers(await Accounts.LoginAsync(admin, Accounts.User));

        // Wait until every node has applied the new users and tokens. The health check ensures this, because it does a
        // linearizable read.
        await Cluster.WaitForHealthAsync(Patience);
        foreach (var part in _parts)
        {
            await (part == "rotation" ? RotateAsync() : StormAsync());
        }

        return true;
    }

    private async Task RotateAsync()
    {
        var before = await LeadershipAsync();
        var presented = new ConcurrentDictionary<string, string>();
        using var stop = new CancellationTokenSource();
        var steady = UseAsync(clientsPerNode: 4, stop.Token);
        var reconnecting = Task.WhenAll(Cluster.Nodes.Select(node => ReconnectAsync(node, presented, stop.Token)));
        (string Name, Func<Task> Replace)[] rotations =
        [
            ("quorate cert --renew", () => _live.IssueAsync("--renew")),
            ("new keys, renamed into place",
                async () => await InstallAsync(await WithNewKeysAsync("renamed"), Rename)),
            ("new keys, overwritten in place",
                async () => await InstallAsync(await WithNewKeysAsync("copied"), Overwrite)),
            ("new CA", () => InstallAsync(_nextCa, Overwrite)),
        ];
        Console.WriteLine(
            "| rotation | until new connections to all client and peer ports get the new certificate, s |");
        Console.WriteLine("|---|--:|");
        foreach (var (name, replace) in rotations)
        {
            var old = Certificates.Stems.Select(Thumbprint).ToList();
            await replace();
            context.Require(!Certificates.Stems.Select(Thumbprint).Any(old.Contains), $"{name} kept a certificate");
            var clock = Stopwatch.StartNew();
            foreach (var node in Cluster.Nodes)
            {
                await Cluster.WaitAsync($"new certificates at {node.Name}", Patience, async () =>
                    presented.GetValueOrDefault(node.Name) == Thumbprint(Certificates.ServerStem(node.Name))
                    && await PeerThumbprintAsync(node) == Thumbprint(Certificates.PeerStem(node.Name)));
            }

            Console.WriteLine($"| {name} | {clock.Elapsed.TotalSeconds:F1} |");
            var wanted = _requests + 500;
            await Cluster.WaitAsync("requests after the rotation", Patience, () => _requests >= wanted);
        }

        await stop.CancelAsync();
        Console.WriteLine();
        Console.WriteLine($"{(await steady).Length:N0} requests on open connections, "
            + $"{(await reconnecting).Sum():N0} new connections.");
        context.Require(await LeadershipAsync() == before, "the leader or the term changed during the rotations");

        // Existing peer connections outlive a certificate rotation. Restart a follower to check that new peer
        // connections use the new certificates.
        var follower = Cluster.Nodes.Last(node => node.Name != before.Leader);
        await follower.StopAsync();
        Overwrite(_nextCa.CaFile, _live.CaFile);
        Cluster.Start(follower);
        await using var client = new TestKit.Client(Patience, _live.ClientOptions());
        await Cluster.WaitAsync($"return of {follower.Name}", Patience, () => client.IsHealthyAsync(follower.Url));
        using var channel = Cluster.OpenChannel(follower);
        await RequestAsync(channel, isPut: true);
        Console.WriteLine($"{follower.Name} rejoined after a restart, trusting only the new CA.");
        Console.WriteLine();
    }

    private async Task<Certificates> WithNewKeysAsync(string name)
    {
        var fresh = new Certificates(
            context.Build, Directory.CreateDirectory(Path.Combine(context.Folder, name)).FullName);
        File.Copy(_live.CaFile, fresh.CaFile);
        File.Copy(_live.KeyFile("ca"), fresh.KeyFile("ca"));
        return await fresh.IssueAsync();
    }

    // Replaces the private keys, and two seconds later the certificates. In between they do not match, as when an
    // operator copies the files one by one.
    private async Task InstallAsync(Certificates source, Action<string, string> replace)
    {
        foreach (var stem in Certificates.Stems)
        {
            replace(source.KeyFile(stem), _live.KeyFile(stem));
        }

        await Task.Delay(TimeSpan.FromSeconds(2));
        foreach (var stem in Certificates.Stems)
        {
            replace(source.CertFile(stem), _live.CertFile(stem));
        }

        _live.ReloadClient();
    }

    private static void Rename(string source, string target) => File.Move(source, target, overwrite: true);

    // Unlike cp, File.Copy locks its target, so it fails if a node is reading the file for a handshake.
    private static void Overwrite(string source, string target)
    {
        using var file = new FileStream(target, FileMode.Create, FileAccess.Write, FileShare.ReadWrite);
        file.Write(File.ReadAllBytes(source));
    }

    private string Thumbprint(string stem)
    {
        using var certificate = X509Certificate2.CreateFromPem(File.ReadAllText(_live.CertFile(stem)));
        return certificate.Thumbprint;
    }

    private async Task<string> PeerThumbprintAsync(ClusterNode node)
    {
        var url = new Uri(node.PeerUrl);
        using var socket = new TcpClient();
        await socket.ConnectAsync(url.Host, url.Port);
        await using var stream = new SslStream(socket.GetStream());
        var tls = _live.ClientOptions();
        (tls.TargetHost, tls.ClientCertificateContext) = (url.Host, _live.Load(Certificates.PeerStem(node.Name)));
        await stream.AuthenticateAsClientAsync(tls).WaitAsync(Patience);
        return stream.RemoteCertificate!.GetCertHashString();
    }

    // Opens a connection for each put, records the node's certificate, and returns the number of connections.
    private async Task<int> ReconnectAsync(
        ClusterNode node, ConcurrentDictionary<string, string> presented, CancellationToken stop)
    {
        var count = 0;
        for (; !stop.IsCancellationRequested; count++)
        {
            var tls = _live.ClientOptions();
            tls.RemoteCertificateValidationCallback = (_, certificate, _, errors) =>
            {
                presented[node.Name] = certificate!.GetCertHashString();
                return errors == SslPolicyErrors.None;
            };
            using var channel = Cluster.OpenChannel(node, tls);
            await RequestAsync(channel, isPut: true);
        }

        return count;
    }

    private async Task StormAsync()
    {
        var before = await LeadershipAsync();
        var length = TimeSpan.FromSeconds(_seconds);

        // The short form compares no latencies, so one quiet sample is enough.
        await MeasureAsync(TimeSpan.FromSeconds(context.Size(3, whenShort: 0)));
        var quiet = await MeasureAsync(context.IsShort ? TimeSpan.Zero : length / 2);
        var quietLogins = await TimeLoginsAsync(Accounts.User, TimeSpan.FromSeconds(context.Size(2, whenShort: 0)));

        var storm = new Storm(Cluster);
        using var stop = new CancellationTokenSource();
        var raging = storm.RunAsync(stop.Token);
        var (processor, clock) = (Cluster.ProcessorTime, Stopwatch.StartNew());

        // Log in as the guest, whose password no node has cached yet, so that the timing includes hashing it once on
        // each node.
        var logins = TimeLoginsAsync(Accounts.Guest, length);
        var stormy = await MeasureAsync(length);
        var stormyLogins = await logins;
        var cores = (Cluster.ProcessorTime - processor) / clock.Elapsed;
        await Cluster.WaitAsync(
            "bad login at the password check", Patience, () => storm.Logins.ContainsKey(StatusCode.InvalidArgument));
        await stop.CancelAsync();
        await raging;
        var after = await LeadershipAsync();

        Console.WriteLine("| good client | requests | p50 ms | p99 ms | max ms | new connection, median / max ms "
            + "| login, median / max ms | logins rejected |");
        Console.WriteLine("|---|--:|--:|--:|--:|--:|--:|--:|");
        PrintRow("quiet", quiet, quietLogins);
        PrintRow("storm", stormy, stormyLogins);
        var slowdown = Percentile(stormy, 0.99) / Percentile(quiet, 0.99);
        var outcomes = string.Join(", ", storm.Logins.Select(static outcome => $"{outcome.Value:N0} {outcome.Key}"));
        Console.WriteLine();
        Console.WriteLine($"Bad logins: {outcomes}. "
            + $"Stalled handshakes: {storm.HandshakesOpened:N0}, of which the nodes "
            + $"closed {storm.HandshakesClosedByNodes:N0}. The nodes used {cores:F1} cores.");
        Console.WriteLine($"The p99 is {slowdown:F1}x of quiet. Leader and term: {before} before, {after} after.");
        context.Require(after == before, "the leader or the term changed during the storm");
        context.Require(context.IsShort || slowdown <= SlowdownMax, $"the p99 is more than {SlowdownMax}x of quiet");
        context.Require(!storm.Logins.ContainsKey(StatusCode.OK), "a bad login succeeded");
    }

    private static void PrintRow(
        string name, double[] latencies, List<(double Connect, double Login, int Rejected)> logins) =>
        Console.WriteLine($"| {name} | {latencies.Length:N0} | {Percentile(latencies, 0.5):F2} "
            + $"| {Percentile(latencies, 0.99):F2} | {latencies[^1]:F0} "
            + $"| {logins.Median(one => one.Connect):F0} / {logins.Max(one => one.Connect):F0} "
            + $"| {logins.Median(one => one.Login):F0} / {logins.Max(one => one.Login):F0} "
            + $"| {logins.Sum(one => one.Rejected)} |");

    private static double Percentile(double[] sorted, double share) => sorted[(int)((sorted.Length - 1) * share)];

    private async Task<double[]> MeasureAsync(TimeSpan length)
    {
        using var stop = new CancellationTokenSource(length);
        return await UseAsync(clientsPerNode: 1, stop.Token, pauseMs: 2);
    }

    // Times a new connection up to its first response, and then a login, which is retried while the node is busy.
    private async Task<List<(double Connect, double Login, int Rejected)>> TimeLoginsAsync(string name, TimeSpan length)
    {
        List<(double, double, int)> times = [];
        for (var all = Stopwatch.StartNew(); all.Elapsed < length || times.Count == 0; await Task.Delay(500))
        {
            var clock = Stopwatch.StartNew();
            using var channel = Cluster.OpenChannel(Cluster.Nodes[times.Count % Cluster.Nodes.Count]);
            await RequestAsync(channel, isPut: false);
            var (connect, rejected) = (clock.Elapsed.TotalMilliseconds, 0);
            clock.Restart();
            while (!await TryLoginAsync(channel, name) && all.Elapsed < length)
            {
                rejected++;
                await Task.Delay(TimeSpan.FromMilliseconds(100));
            }

            times.Add((connect, clock.Elapsed.TotalMilliseconds, rejected));
        }

        return times;
    }

    private static async Task<bool> TryLoginAsync(GrpcChannel channel, string name)
    {
        try
        {
            await Accounts.LoginAsync(channel, name);
            return true;
        }
        catch (RpcException e) when (e.StatusCode is StatusCode.ResourceExhausted or StatusCode.Unavailable)
        {
            return false;
        }
    }

    // Alternates puts and linearizable gets on one open connection per node. Returns the sorted latencies in ms.
    private async Task<double[]> UseAsync(int clientsPerNode, CancellationToken stop, int pauseMs = 0)
    {
        var latencies = new ConcurrentQueue<double>();
        await Task.WhenAll(Cluster.Nodes.Select(async node =>
        {
            using var channel = Cluster.OpenChannel(node);
            await RequestAsync(channel, isPut: false);
            await Task.WhenAll(Enumerable.Range(0, clientsPerNode).Select(async _ =>
            {
                for (var isPut = true; !stop.IsCancellationRequested || latencies.IsEmpty; isPut = !isPut)
                {
                    var startedAt = Stopwatch.GetTimestamp();
                    await RequestAsync(channel, isPut);
                    latencies.Enqueue(Stopwatch.GetElapsedTime(startedAt).TotalMilliseconds);
                    await Task.Delay(pauseMs, CancellationToken.None);
                }
            }));
        }));
        return [.. latencies.Order()];
    }

    // Nothing is retried: every error counts as a failure.
    private async Task RequestAsync(GrpcChannel channel, bool isPut)
    {
        var (kv, key) = (new KV.KVClient(channel), ByteString.CopyFromUtf8($"k{Random.Shared.Next(100)}"));
        Interlocked.Increment(ref _requests);
        var call = new CallOptions(_user, DateTime.UtcNow.AddSeconds(10));
        try
        {
            await (isPut
                ? (Task)kv.PutAsync(new PutRequest { Key = key, Value = key }, call).ResponseAsync
                : kv.RangeAsync(new RangeRequest { Key = key }, call).ResponseAsync);
        }
        catch (RpcException e)
        {
            context.Require(false, $"a request to {channel.Target} ended with {e.StatusCode}: {e.Status.Detail}");
        }
    }

    // Every election raises the term, so the highest term among the nodes shows any that took place.
    private async Task<(string Leader, ulong Term)> LeadershipAsync()
    {
        var (leader, term) = ("none", 0UL);
        foreach (var node in Cluster.Nodes)
        {
            using var channel = Cluster.OpenChannel(node);
            var status = await new Maintenance.MaintenanceClient(channel).StatusAsync(new StatusRequest(), _root);
            leader = status.Leader == status.Header.MemberId ? node.Name : leader;
            term = Math.Max(term, status.RaftTerm);
        }

        return (leader, term);
    }
}
