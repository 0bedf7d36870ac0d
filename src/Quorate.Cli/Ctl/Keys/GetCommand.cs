using System.CommandLine;
using Quorate.Cli.Errors;
using Quorate.Cli.Platform;

namespace Quorate.Cli.Ctl.Keys;

/// <summary><c>quorate get KEY [RANGE_END]</c></summary>
internal static class GetCommand
{
    public const string Name = "get";

    public static Command Create(CliContext context)
    {
        var arguments = new GetArguments(KeyOptions.ToRead());
        var options = new ClientOptions(context) { FailsOverEarly = true };
        var command = new Command(Name, "Get a key or a range of keys. To browse the keys, use ls.");
        arguments.AddTo(command, options);
        options.AddTo(command, printsKeys: true);
        ClientCommand.SetBody(command, options, context, async (parsed, call, cancellationToken) =>
        {
            var request = arguments.Read(parsed);
            if (await request.RunAsync(call, call.NewPrinter(arguments.PartsOf(parsed)), cancellationToken) > 0)
            {
                return ExitCodes.Ok;
            }

            await request.ReportMissingAsync(call, cancellationToken);
            return arguments.FailsIfMissing(parsed) ? ExitCodes.NotFound : ExitCodes.Ok;
        });
        return command;
    }
}
