using System.Net;
using Quorate.Cli.Network;
using Quorate.Cli.Platform;
using Quorate.Cli.Serve.Settings;
using Quorate.Server;
using Quorate.Storage;

namespace Quorate.Cli.Serve;

/// <summary>Why a node did not start, in a sentence that says what to do.</summary>
internal static class StartFault
{
    public static string Explain(Exception fault, ServeSettings settings)
    {
        if (fault is DiskFullException)
        {
            return $"{fault.Message} Then start the node again.";
        }

        if (fault is IdentityException { IsInUse: true })
        {
            return DirectoryInUse(settings.DataDirectory);
        }

        if (fault is StorageException && SystemFault.IsForbidden(fault.InnerException))
        {
            return $"{fault.Message} The data directory and everything in it must belong to the user that runs the "
                + "node. If root created files there, change their owner.";
        }

        if (fault is not IOException)
        {
            return fault.Message;
        }

        var taken = TakenPorts("clients", settings.Node.ListenClientUrls)
            .Concat(TakenPorts("peers", settings.Node.ListenPeerUrls))
            .Concat(TakenPorts("metrics", settings.Node.ListenMetricsUrls))
            .ToArray();

        // Also report if the data directory is in use. The node is then already running, and choosing other ports would
        // not help.
        return taken.Length == 0 ? fault.Message
            : !settings.Node.InMemory && OpenFiles.FindUser(settings.DataDirectory) is not null
                ? $"{string.Join("; ", taken)}. Also, {DirectoryInUse(settings.DataDirectory)}"
            : string.Join("; ", taken);
    }

    private static string DirectoryInUse(string path) =>
        $"{path} is in use by {OpenFiles.DescribeUser(path)}: stop that process, or use another data directory.";

    private static IEnumerable<string> TakenPorts(string whom, IReadOnlyList<string> urls) => urls
        .SelectMany(EndPointsOf)
        .Where(endPoint => endPoint.Port != 0)
        .Select(endPoint => PortOwner.Diagnose(endPoint.Address, endPoint.Port))
        .OfType<(string Why, string Remedy)>()
        .Select(fault => $"{fault.Why} (needed for {whom}): {fault.Remedy}")
        .Distinct();

    private static IReadOnlyList<IPEndPoint> EndPointsOf(string text)
    {
        try
        {
            return ListenUrl.Parse(text, out var url) is null ? url.Resolve() : [];
        }
        catch (IOException)
        {
            // The host name itself is invalid, which the original error already reports.
            return [];
        }
    }
}
