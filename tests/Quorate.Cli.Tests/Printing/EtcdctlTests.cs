using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.RegularExpressions;
using Quorate.Cli.Ctl.Keys;
using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Printing;

/// <summary>
/// Output must exactly match etcdctl's against an empty etcd. The transcripts in <c>etcdctl/</c> were recorded from
/// etcdctl: <c>$</c> marks its arguments and <c>&lt;</c> its standard input.
/// </summary>
/// <remarks>
/// To record them again, set <c>QUORATE_ETCDCTL</c> to the path of etcdctl, and <c>ETCDCTL_ENDPOINTS</c> to an etcd
/// that is empty at the start of each transcript.
/// </remarks>
public sealed partial class EtcdctlTests : IAsyncLifetime
{
    private static readonly string? Real = Environment.GetEnvironmentVariable("QUORATE_ETCDCTL");
    private readonly RealNode _node = new();
    private string _lease = "";

    public Task InitializeAsync() => _node.InitializeAsync();

    public Task DisposeAsync() => _node.DisposeAsync();

    [Theory]
    [InlineData("keys")]
    [InlineData("ranges")]
    [InlineData("txn")]
    [InlineData("leases")]
    [InlineData("json")]
    [InlineData("fields")]
    [InlineData("auth")]
    public async Task Output_matches_etcdctl(string name)
    {
        var file = Path.Combine(Folder(), $"{name}.txt");
        var transcript = await File.ReadAllTextAsync(file);

        var played = new StringBuilder();
        foreach (var step in transcript.Split("$ ", StringSplitOptions.RemoveEmptyEntries))
        {
            string[] lines = step.Split('\n');
            string[] input = [.. lines.Skip(1).TakeWhile(line => line.StartsWith('<'))];
            var answer = await AnswerAsync(lines[0], string.Concat(input.Select(line => $"{line[1..].TrimStart()}\n")));
            played.Append("$ ").AppendJoin('\n', [lines[0], .. input]).Append('\n').Append(answer);
        }

        if (Real is not null)
        {
            await File.WriteAllTextAsync(file, $"{played}");
        }
        else
        {
            Assert.Equal(transcript, $"{played}");
        }
    }

    private static string Folder([CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(Path.GetDirectoryName(here))!, "etcdctl");

    private async Task<string> AnswerAsync(string line, string input)
    {
        string[] words = LineWords.Split(line.Replace("LEASE", _lease, StringComparison.Ordinal));
        var answer = Real is null ? (await _node.RunWithAsync(input, words)).Out : await AskEtcdctlAsync(words, input);
        _lease = Granted().Match(answer) is { Success: true } granted ? granted.Groups[1].Value : _lease;
        return Plain(answer);
    }

    // Masks values that vary by cluster or time, and tabs, which this repository's files may not contain.
    private string Plain(string answer)
    {
        var plain = Changing().Replace(answer, "${1}0").Replace("\t", "\\t", StringComparison.Ordinal);
        return _lease.Length == 0 ? plain : plain
            .Replace(_lease, "LEASE", StringComparison.Ordinal)
            .Replace($"{Convert.ToInt64(_lease, 16)}", "LEASE", StringComparison.Ordinal);
    }

    private static async Task<string> AskEtcdctlAsync(string[] words, string input)
    {
        using var etcdctl = Process.Start(new ProcessStartInfo(Real!, words)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            Environment = { ["ETCDCTL_API"] = "3" },
        })!;
        await etcdctl.StandardInput.WriteAsync(input);
        etcdctl.StandardInput.Close();
        return await etcdctl.StandardOutput.ReadToEndAsync();
    }

    [GeneratedRegex(
        """("(?:cluster_id|member_id|raft_term|ttl)":|"(?:ClusterID|MemberID|RaftTerm|TTL)" : |remaining\()\d+""")]
    private static partial Regex Changing();

    [GeneratedRegex("^lease ([0-9a-f]{16}) granted")]
    private static partial Regex Granted();
}
