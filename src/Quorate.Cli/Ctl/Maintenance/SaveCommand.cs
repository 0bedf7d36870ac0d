using System.CommandLine;
using Quorate.Cli.Common;
using Quorate.Cli.Common.Progress;
using Quorate.Cli.Ctl.Printing;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Maintenance;

/// <summary><c>quorate snapshot save FILE</c>. An older file is replaced only by a whole and durable one.</summary>
internal static class SaveCommand
{
    // An etcd member, or one of an earlier release, reads all its data before it sends the first piece.
    private const string UsualTimeout = "5m";

    public static Argument<string> FileArgument()
    {
        var file = new Argument<string>("FILE") { Description = "The snapshot file." };
        CommandParser.RejectEmpty(file);
        return file;
    }

    public static Command Create(CliContext context)
    {
        var (file, options) = (FileArgument(), new ClientOptions(context, UsualTimeout) { FailsOverEarly = true });
        var command = new Command("save", "Save a snapshot from one running member to a file.") { file };
        options.AddTo(command);
        ClientCommand.SetBody(command, options, context, async (parsed, call, cancellationToken) =>
        {
            var path = parsed.GetRequiredValue(file);
            if (call.Client.Endpoints is not [var endpoint])
            {
                throw CommandException.Usage(
                    $"a snapshot needs exactly one endpoint, such as --endpoints {call.Client.Endpoints[0]}");
            }

            using var stop = new Interruption(context, cancellationToken);
            try
            {
                var fullPath = Path.GetFullPath(HomePath.Expand(path, context.Environment));
                Print(call, path, await SaveAsync(call, endpoint, fullPath, stop.Token));
                return ExitCodes.Ok;
            }
            catch (QuorateException fault)
            {
                CommandError.Of(fault).Print(context);
            }
            catch (Exception fault) when (
                fault is IOException or UnauthorizedAccessException or OperationCanceledException)
            {
                var why = stop.HasCome ? "interrupted" : fault.Message;
                new CommandError("precondition_failed", $"{path} was not saved: {why}").Print(context);
            }

            return ExitCodes.NotSaved;
        });
        return command;
    }

    private static async Task<SavedSnapshot> SaveAsync(
        ClientCall call, string endpoint, string path, CancellationToken cancellationToken)
    {
        using var progress = new ProgressDisplay(call.Context);
        SavedSnapshot saved = default!;
        await DurableFile.ReplaceAsync(path, async file => saved = await call.AskAsync(
            client =>
            {
                // An earlier attempt may have written a part.
                file.SetLength(0);
                return client.Maintenance.SaveSnapshotAsync(
                    endpoint, file, (done, total) => progress.Report("saving", done, total), cancellationToken);
            },
            cancellationToken));
        return saved;
    }

    private static void Print(ClientCall call, string path, SavedSnapshot saved)
    {
        var output = call.Context.Out;
        if (call.WantsJson)
        {
            output.WriteLine(EtcdJson.Object(json =>
            {
                json.WriteString("path", path);
                json.WriteNumber("bytes", saved.Bytes);
                json.WriteString("version", saved.StorageVersion);
            }));
            return;
        }

        output.WriteLine($"Snapshot saved at {path}");
        if (saved.StorageVersion.Length > 0)
        {
            output.WriteLine($"Server version {saved.StorageVersion}");
        }
    }
}
