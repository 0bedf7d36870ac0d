using System.CommandLine;
using Quorate.Cli.Ctl.Printing;
using Quorate.Cli.Encryption;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Cli.Terminal;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Maintenance;

/// <summary><c>quorate snapshot save FILE</c>. An older file is replaced only by a whole and durable one.</summary>
internal static class SaveCommand
{
    // The timeout is long because etcd, and earlier Quorate releases, read all data before sending the first piece.
    private const string UsualTimeout = "5m";

    public static Argument<string> FileArgument()
    {
        var file = new Argument<string>("FILE") { Description = "A file, s3://BUCKET/KEY, or - for a pipe." };
        CommandParser.RejectEmpty(file);
        return file;
    }

    public static Command Create(CliContext context)
    {
        var (file, options) = (FileArgument(), new ClientOptions(context, UsualTimeout) { FailsOverEarly = true });
        var command = new Command("save", "Save a snapshot from one running member; *.gz is compressed.") { file };
        var withMembers = new Option<bool>("--with-members")
        {
            Description = "Also save the member list, for `quorate snapshot members`.",
        };
        var key = BackupKeyOption.ForWriting();
        command.Options.Add(withMembers);
        command.Options.Add(key);
        options.AddTo(command);
        ClientCommand.SetBody(command, options, context, async (parsed, call, cancellationToken) =>
        {
            var path = parsed.GetRequiredValue(file);
            if (call.Client.Endpoints is not [var endpoint])
            {
                throw CommandException.Usage(
                    $"a snapshot needs exactly one endpoint, such as --endpoints {call.Client.Endpoints[0]}");
            }

            try
            {
                using var output = new SnapshotOutput(path, key.Load(parsed, context), context);

                // Do not intercept signals when writing to a pipe: there is nothing to clean up, and a write may block.
                using var stop = output.IsStream ? null : new Interruption(context, cancellationToken);
                var token = stop?.Token ?? cancellationToken;
                var members = parsed.GetValue(withMembers)
                    ? await call.AskAsync(client => client.Cluster.GetMembersAsync(cancellationToken: token), token)
                    : null;
                var saved = await SaveAsync(call, endpoint, output, members, token);
                Print(call, output.IsStandardOutput ? context.Error : context.Out, path, saved, output.KeyId);
                return ExitCodes.Ok;
            }
            catch (QuorateException fault)
            {
                CommandError.Of(fault).Print(context);
            }
            catch (Exception fault) when (
                fault is IOException or UnauthorizedAccessException or InvalidDataException
                    or OperationCanceledException)
            {
                var why = fault is OperationCanceledException ? "interrupted" : fault.Message;
                var what = path == "-" ? "the snapshot" : path;
                new CommandError("precondition_failed", $"{what} was not saved: {why}").Print(context);
            }

            return ExitCodes.NotSaved;
        });
        return command;
    }

    private static async Task<SavedSnapshot> SaveAsync(
        ClientCall call, string endpoint, SnapshotOutput output, MembersAnswer? members,
        CancellationToken cancellationToken)
    {
        using var progress = ProgressDisplay.Start(call.Context, "saving");
        var (hasBegun, totalBytes) = (false, 0L);
        return await call.AskAsync(client => Task.Run(() => Save(client), cancellationToken), cancellationToken);

        SavedSnapshot Save(IQuorateClient client)
        {
            try
            {
                SavedSnapshot saved = default!;
                output.Write(members is null ? Download : DownloadWithMembers, () => totalBytes, cancellationToken);
                return saved;

                void DownloadWithMembers(Stream target)
                {
                    var added = SavedMembers.Write(target, Download, members.Members);
                    saved = saved with { Bytes = saved.Bytes + added };
                }

                void Download(Stream target) => saved = client.Maintenance
                    .SaveSnapshotAsync(endpoint, target, Report, cancellationToken).GetAwaiter().GetResult();
            }
            catch (QuorateException fault) when (hasBegun && output.IsStream)
            {
                // Throw an error that is not retried: a retry would append a second snapshot to the part already
                // written.
                throw new IOException(fault.Message, fault);
            }
        }

        void Report(long done, long total)
        {
            (hasBegun, totalBytes) = (true, total);
            progress.Report("saving", done, total);
        }
    }

    private static void Print(ClientCall call, TextWriter output, string path, SavedSnapshot saved, string? keyId)
    {
        if (call.WantsJson)
        {
            output.WriteLine(EtcdJson.Object(json =>
            {
                json.WriteString("path", path);
                json.WriteNumber("bytes", saved.Bytes);
                json.WriteString("version", saved.StorageVersion);
                if (keyId is not null)
                {
                    json.WriteString("keyId", keyId);
                }
            }));
            return;
        }

        output.WriteLine(path == "-" ? "Snapshot written to standard output" : $"Snapshot saved at {path}");
        if (keyId is not null)
        {
            output.WriteLine($"Encrypted with the key {keyId}");
        }

        if (saved.StorageVersion.Length > 0)
        {
            output.WriteLine($"Server version {saved.StorageVersion}");
        }
    }
}
