using System.CommandLine;
using Quorate.Cli.Ctl.Maintenance;
using Quorate.Cli.Encryption;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Cli.Text;
using Quorate.Node;
using Quorate.Server;
using Member = Quorate.Protocol.Member;

namespace Quorate.Cli.Offline.Snapshots;

/// <summary><c>quorate snapshot members FILE</c>: prints the saved members for <c>--initial-cluster</c>.</summary>
internal static class MembersCommand
{
    public static Command Create(CliContext context)
    {
        var source = SaveCommand.FileArgument();
        var name = new Option<string>("--name")
        {
            Description = "Fail unless a member has this name.",
            HelpName = "NAME",
        };
        var key = BackupKeyOption.ForReading();
        var command = new Command("members", "Print a snapshot's saved members as NAME=URL,...") { source, name, key };
        OfflineCommand.SetBody(command, context, parsed =>
        {
            var path = HomePath.Expand(parsed.GetRequiredValue(source), context.Environment);
            return new SnapshotInput(context, path, key.Load(parsed, context)).UseFile(file =>
            {
                var backup = new BackupFile(file);
                var members = SavedMembers.Read(file)
                    ?? throw new CommandException(
                        $"{path} has no member list, or is truncated; save it again with --with-members");
                backup.VerifyDigest();
                if (FindProblem(members, parsed.GetValue(name)) is { } problem)
                {
                    throw new CommandException(problem);
                }

                var entries = members.SelectMany(
                    static one => one.PeerURLs, static (one, url) => $"{one.Name}={NodeUrl.ReplaceWildcard(url)}");
                context.Out.WriteLine(TerminalText.Escape(string.Join(',', entries)));
                return ExitCodes.Ok;
            });
        });
        return command;
    }

    // Every member of a restored cluster is a voter with a name of its own.
    private static string? FindProblem(IList<Member> members, string? name)
    {
        const string again = "and save the snapshot again";
        if (members.FirstOrDefault(static one => one.Name == "") is { } unstarted)
        {
            return $"member {unstarted.ID:x} has never started; start or remove it, {again}";
        }

        if (members.FirstOrDefault(static one => one.IsLearner) is { } learner)
        {
            return $"member '{learner.Name}' is a learner; promote or remove it, {again}";
        }

        if (members.DistinctBy(static one => one.Name).Count() < members.Count)
        {
            return $"several members have the same name; restart each with a --name of its own, {again}";
        }

        return name is null || members.Any(one => one.Name == name)
            ? null
            : $"'{name}' is not a member of the saved cluster; it may have been removed or renamed";
    }
}
