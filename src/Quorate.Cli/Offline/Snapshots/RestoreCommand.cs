using System.CommandLine;
using Quorate.Cli.Ctl.Maintenance;
using Quorate.Cli.Ctl.Printing;
using Quorate.Cli.Encryption;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Cli.Terminal;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Server;
using Quorate.Storage;
using Command = System.CommandLine.Command;

namespace Quorate.Cli.Offline.Snapshots;

/// <summary>
/// <c>quorate snapshot restore FILE</c>: creates the data directory for one member of a new cluster from a backup.
/// </summary>
internal static class RestoreCommand
{
    public static Command Create(CliContext context)
    {
        var (file, options) = (SaveCommand.FileArgument(), new RestoreOptions());
        var json = new Option<bool>("--json") { Description = "Print one JSON object." };
        var skip = new Option<bool>("--skip-hash-check")
        {
            Description = "Accept a file without a valid sha256, such as member/snap/db of a stopped etcd.",
        };
        var command = new Command("restore", "Create a data directory from a snapshot; run it for each member.")
        {
            file,
        };
        var key = BackupKeyOption.ForReading();
        options.AddTo(command);
        command.Options.Add(key);
        command.Options.Add(skip);
        command.Options.Add(json);
        OfflineCommand.SetBody(command, context, parsed =>
        {
            var path = HomePath.Expand(parsed.GetRequiredValue(file), context.Environment);
            var member = options.ReadMember(parsed, context);
            var cipher = key.Load(parsed, context);
            return new SnapshotInput(context, path, cipher, member.DataDirectory).Use(BackupChecks.Digest, backup =>
            {
                var state = options.ReadState(parsed, backup.State, context);
                if (!parsed.GetValue(skip))
                {
                    Verify(backup, path);
                }

                var cluster = Restore(context, state, member);
                if (state.Revision >= backup.Revision)
                {
                    ChangesFolder.NoteUnmerged(path, cipher, parsed.GetValue(key), context);
                }

                if (backup.State.HasStaleExtras)
                {
                    context.Error.WriteLine(
                        "note: etcd has changed this data since Quorate saved it, so its policies, kept history, times "
                        + "and authors are not restored");
                }

                if (parsed.GetValue(json))
                {
                    context.Out.WriteLine(ToJson(state.Auth, member, cluster));
                }
                else
                {
                    Print(context, backup, member, cluster);
                }

                return ExitCodes.Ok;
            });
        });
        return command;
    }

    private static void Verify(BackupFile backup, string path)
    {
        if (!backup.HasDigest)
        {
            throw new CommandException(
                $"{path} has no sha256 checksum; if it was copied from a data directory, add --skip-hash-check");
        }

        backup.VerifyDigest();
    }

    private static RecoveredCluster Restore(CliContext context, StateImport state, MemberOptions member)
    {
        var files = OfflineCommand.Files;
        if (DataDirectory.Exists(files, member.DataDirectory))
        {
            throw new CommandException(
                $"{member.DataDirectory} already contains data: stop its node and move it aside, or use another "
                + "--data-dir. If its cluster still has a quorum, use `quorate member replace` instead of a restore");
        }

        using var progress = ProgressDisplay.Start(context, "restoring", "versions");
        var (passes, total) = (0, 0L);
        var counted = state.Versions.Select((version, done) =>
        {
            passes += done == 0 ? 1 : 0;
            total = Math.Max(total, done + 1);
            progress.Report(passes == 1 ? "validating" : "restoring", done, passes == 1 ? null : total);
            return version;
        });
        return BackupRestore.Run(state with { Versions = counted }, member, files, new CryptoRandom());
    }

    private static string ToJson(AuthTable auth, MemberOptions member, RecoveredCluster cluster) =>
        EtcdJson.Object(json =>
        {
            json.WriteString("dataDir", member.DataDirectory);
            json.WriteString("clusterId", $"{cluster.Identity.Cluster:x32}");
            json.WriteString("memberId", $"{cluster.Identity.Member.Value:x16}");
            json.WriteNumber("revision", cluster.Revision.Value);
            json.WriteNumber("keys", cluster.Keys);
            json.WriteNumber("users", auth.Users.Count);
            json.WriteNumber("roles", auth.Roles.Count);
            json.WriteBoolean("authenticationEnabled", auth.IsEnabled);

            // Always false, because a restore keeps users and roles. The field stays because scripts may check it.
            json.WriteBoolean("authenticationDropped", false);
        });

    private static void Print(
        CliContext context, BackupFile backup, MemberOptions member, RecoveredCluster cluster)
    {
        context.Out.WriteLine(
            $"""
            Restored {cluster.Keys} keys at revision {cluster.Revision} into {member.DataDirectory}
            Member {cluster.Identity.Member.Value:x16} of the new cluster {cluster.Identity.Cluster:x32}
            """);
        RestoreSteps.Print(context, member);
        if (cluster.Revision <= backup.Revision)
        {
            context.Error.WriteLine(
                $"note: if clients have seen revisions beyond {cluster.Revision}, their watches will miss changes; "
                + "in that case, before starting any member, restore with --bump-revision 1000000000 "
                + "--mark-compacted instead");
        }

        if (backup.HadAuthentication)
        {
            context.Error.WriteLine(
                "note: authentication is enabled, with the users, passwords and roles of the backup; later changes to "
                + "them are lost, and clients must log in again");
        }
    }
}
