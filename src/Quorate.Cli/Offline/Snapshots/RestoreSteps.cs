using Quorate.Cli.Platform;
using Quorate.Cli.Text;
using Quorate.Node;
using Quorate.Storage;

namespace Quorate.Cli.Offline.Snapshots;

/// <summary>Prints what to do after <c>snapshot restore</c>.</summary>
internal static class RestoreSteps
{
    public static void Print(CliContext context, MemberOptions member)
    {
        var directory = Path.GetFullPath(member.DataDirectory);
        context.Out.WriteLine(member.InitialCluster.Count > 1
            ? "Restore the other members from the same file, changing only their name, URLs and directory."
            : "It is the only member. For a cluster of several, restore each one with --initial-cluster.");
        var rootOwned = new[] { directory, member.WalDirectory }.OfType<string>()
            .Where(static path => FileOwner.Of(path) is { User: 0 }).ToArray();
        if (rootOwned.Length > 0)
        {
            context.Out.WriteLine(
                $"If the node does not run as root, first run: {ShellLine.Of("chown", ["-R", "USER:", .. rootOwned])}");
        }

        // The user may copy this command into a service file. Without "--initial-cluster-state existing", the node
        // would bootstrap a second, empty cluster if its data directory were ever lost.
        string[] start =
        [
            "serve", "--name", member.Name, "--data-dir", directory,
            "--listen-peer-urls", string.Join(',', member.AdvertisePeerUrls), "--initial-cluster-state", "existing",
        ];
        var needsCertificates = member.AdvertisePeerUrls.Any(static url => NodeUrl.TryParse(url, out var parsed)
            && parsed.IsTls);
        context.Out.WriteLine("Stop all old members. Start it with its usual flags and this directory"
            + (needsCertificates ? "." : $", or: {ShellLine.Of(context.Called, start)}"));
    }
}
