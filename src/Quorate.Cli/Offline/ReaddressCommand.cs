using System.CommandLine;
using Quorate.Cli.Errors;
using Quorate.Cli.Platform;
using Quorate.Cli.Terminal;
using Quorate.Node;
using Quorate.Server;
using Quorate.Storage;

namespace Quorate.Cli.Offline;

/// <summary>
/// <c>quorate readdress</c>: gives a stopped node the new addresses of its cluster's members. It is for clusters whose
/// members have all moved and whose command lines have no member list.
/// </summary>
internal static class ReaddressCommand
{
    public static Command Create(CliContext context)
    {
        var path = OfflineCommand.DataDirectory();
        var list = new Argument<string>("NAME=URL,...")
        {
            Description = "The new peer URLs, such as n1=http://10.0.0.1:2380,n2=http://10.0.0.2:2380.",
        };
        var command = new Command("readdress", "Give a stopped node new peer URLs after all members have moved.")
        {
            list, path,
        };
        OfflineCommand.SetBody(command, context, parsed =>
        {
            var files = OfflineCommand.Files;
            using var directory = OfflineCommand.Open(
                files, OfflineCommand.FullPath(parsed.GetRequiredValue(path), context));
            var roster = RosterOf(directory);
            var members = Read(parsed.GetRequiredValue(list), roster);
            Print(context.Out, directory.Identity, roster, members);
            AddressFile.Write(files, directory.Path, members);
            context.Out.WriteLine(
                "done: the node will also try these URLs after its next startup. Run the same command for the other "
                + "members. Once they elect a leader, the cluster records the new URLs.");
            return ExitCodes.Ok;
        });
        return command;
    }

    private static Roster RosterOf(DataDirectory directory) => directory.Identity.IsUnconfigured
        ? throw new CommandException($"{directory.Path} belongs to no cluster, so it has no peers to readdress")
        : DirectorySurvey.Read(directory).Roster;

    private static IReadOnlyList<MemberAddress> Read(string text, Roster roster)
    {
        if (StartList.TryParse(text, out var members) is { } fault)
        {
            throw new CommandException(fault);
        }

        if (members.SelectMany(static member => member.PeerUrls).FirstOrDefault(UrlList.IsWildcard) is { } everywhere)
        {
            throw new CommandException($"other members cannot connect to {everywhere}; give a reachable address");
        }

        if (members.Select(static member => MemberRules.FindUrlsFault(member.PeerUrls)).OfType<string>()
            .FirstOrDefault() is { } invalid)
        {
            throw new CommandException(invalid);
        }

        // Reject unknown member names, unless the stored member list is empty, as on a node that has only just joined.
        var names = roster.Members.Select(static member => member.Name).ToArray();
        if (names.Length > 0 && members.FirstOrDefault(member => !names.Contains(member.Name)) is { } stranger)
        {
            var known = string.Join(", ", names.Select(static name => $"\"{name}\""));
            throw new CommandException($"unknown member \"{stranger.Name}\"; the members are {known}");
        }

        var downgraded = roster.Members.FirstOrDefault(known =>
            members.Any(member => member.Name == known.Name && MemberRules.DropsTls(known.PeerUrls, member.PeerUrls)));
        if (downgraded is not null)
        {
            throw new CommandException($"member {downgraded} uses TLS, so its new URLs must use TLS too");
        }

        return [.. members.Select(static member => new MemberAddress(member.Name, member.PeerUrls))];
    }

    private static void Print(
        TextWriter output, DirectoryIdentity own, Roster roster, IReadOnlyList<MemberAddress> members)
    {
        foreach (var (name, urls) in members)
        {
            var before = roster.Members.FirstOrDefault(member => member.Name == name)?.PeerUrls ?? [];
            var what = own.IsNamed(name)
                ? "this member; its URLs come from its command line"
                : $"was {string.Join(", ", before)}, now {string.Join(", ", urls)}";
            output.WriteLine(TablePrinter.Printable($"{name}: {what}"));
        }
    }
}
