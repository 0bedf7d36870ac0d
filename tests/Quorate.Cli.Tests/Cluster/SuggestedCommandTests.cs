using System.CommandLine;
using System.Reflection;
using System.Text.RegularExpressions;
using Quorate.Cli.Errors;
using Quorate.Cli.Platform;
using Quorate.Cli.Tests.Fakes;
using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Cli.Tests.Cluster;

/// <summary>
/// Pastes every command that Quorate suggests into a cluster that it was not meant for. The commands come from all
/// members of <see cref="TypedCommand"/> and from all messages in the sources, so a new one is covered without a row.
/// </summary>
public sealed class SuggestedCommandTests(RealNode otherCluster) : IClassFixture<RealNode>
{
    private const ulong MeantId = 0xa7a7a7a7a7a7a7a7;

    // Any client command that is not listed here counts as a change.
    private static readonly string[] ChangeNothing =
    [
        "alarm list", "endpoint hashkv", "export", "get", "history", "leader", "locks", "member list", "policy list",
        "role get", "role list", "shell", "snapshot save", "status", "user get", "user list", "watch",
    ];

    [Fact]
    public async Task No_suggested_command_changes_another_cluster()
    {
        var root = QuorateCommand.Create(CliContext.OfThisProcess());
        var changes = Built().Concat(Written()).Distinct().Where(line => IsChange(root, line)).ToList();
        List<string> unsafeLines = [];

        foreach (var line in changes)
        {
            var run = await otherCluster.RunAsync(CommandWords.Split(line));
            var isRejected = run.ExitCode == ExitCodes.Usage
                || Regex.IsMatch(run.Error, $"so nothing was changed|member \"{MeantId:x}\" not found");
            if (!isRejected)
            {
                unsafeLines.Add($"`quorate {line}` exits with {run.ExitCode}: {run.Error}");
            }
        }

        Assert.True(unsafeLines.Count == 0, $"Build these in TypedCommand:\n{string.Join('\n', unsafeLines)}");
        Assert.Contains($"alarm disarm --cluster-id {MeantId:x32}", changes);
        Assert.Contains("member update", changes);
    }

    // The commands of TypedCommand, both before and after their cluster is known. The exception is the one that adds an
    // empty node without any cluster, for which the operator chooses the target.
    private static IEnumerable<string> Built()
    {
        const BindingFlags all = BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic;
        var constants = typeof(TypedCommand).GetFields(all).Select(static field => field.GetValue(null));
        var results = typeof(TypedCommand).GetMethods(all)
            .Where(static method => !method.IsPrivate && method.Name != nameof(TypedCommand.Add))
            .Select(static method => method.Invoke(null, [.. method.GetParameters().Select(SampleOf)]));
        return from text in constants.Concat(results).OfType<string>()
               from form in (string[])[text, text.Replace("CLUSTER_ID", $"{MeantId:x32}")]
               from match in Regex.Matches(form, "(?:^|`)quorate ([^`]*)")
               select match.Groups[1].Value;
    }

    private static object SampleOf(ParameterInfo parameter) => new object[]
    {
        $"{MeantId:x}", 1L, new NodeId(MeantId), (UInt128)MeantId, new[] { "http://127.0.0.1:1" },
        new MemberOptions { Name = "n1", DataDirectory = "data", InitialCluster = [] },
    }.First(parameter.ParameterType.IsInstanceOfType);

    // The quoted commands in messages, except for patterns such as `put KEY VALUE`. Each interpolated value becomes the
    // name of the other cluster's member.
    private static IEnumerable<string> Written() =>
        from path in Directory.EnumerateFiles(Path.Combine(Checkout.Root, "src"), "*", SearchOption.AllDirectories)
        where Path.GetExtension(path) is ".cs" or ".js" && Path.GetFileName(path) != $"{nameof(TypedCommand)}.cs"
        where !path.Split(Path.DirectorySeparatorChar).Intersect(["bin", "obj"]).Any()
        let code = Regex.Replace(File.ReadAllText(path), @"(?m)^\s*(//|/?\*).*$", "")
        let joined = Regex.Replace(code, @"[""']\s*\+\s*\$?[""']", "")
        from match in Regex.Matches(joined, @"[`']quorate ([^`'\\\n]*)")
        let line = Regex.Replace(match.Groups[1].Value, @"\$?\{[^}]*\}", "n1")
        where !Regex.IsMatch(line, @"\b[A-Z]{2,}\b")
        select line;

    // Commands without --cluster-id work on local files, and reach no cluster.
    private static bool IsChange(Command root, string line)
    {
        var command = root.Parse(line).CommandResult.Command;
        return command.Options.Any(static option => option.Name == "--cluster-id")
            && !line.EndsWith("--help", StringComparison.Ordinal)
            && !ChangeNothing.Any(name => $"{line} ".StartsWith($"{name} ", StringComparison.Ordinal));
    }
}
