using System.CommandLine;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;

namespace Quorate.Cli.Ctl.Keys;

/// <summary><c>quorate watch KEY [RANGE_END] [-- COMMAND ARGS]</c></summary>
internal static class WatchCommand
{
    public const string Name = "watch";

    public static Command Create(CliContext context)
    {
        var keys = KeyOptions.ToWatch(context.Environment);
        var words = new WatchArguments(keys);
        var options = new ClientOptions(context) { FailsOverEarly = true };
        var reads = new Option<bool>("--interactive", "-i")
        {
            Description = "Read `watch KEY ...` lines from standard input and start a watch for each.",
        };
        var command = new Command(
            Name, "Print changes to keys as they happen. Append -- COMMAND ARGS to run a command for each.");
        words.AddTo(command);
        command.Options.Add(reads);
        command.Validators.Add(result =>
        {
            if (!result.GetValue(reads) && keys.AreMissing(result))
            {
                result.AddError("KEY is missing");
            }
        });
        options.AddTo(command, printsKeys: true);
        ClientCommand.SetBody(command, options, context, async (parsed, call, cancellationToken) =>
        {
            using var interruption = new Interruption(context, cancellationToken);
            var input = new LineReader(context.RawIn);
            try
            {
                await (parsed.GetValue(reads)
                    ? new WatchLines(call, input).RunAsync(interruption.Token)
                    : new Watcher(call).RunAsync(words.Read(parsed), interruption.Token));
            }
            catch (OperationCanceledException) when (interruption.HasCome)
            {
                // Cancellation is the normal way to stop watching.
            }

            return ExitCodes.Ok;
        });
        return command;
    }
}
