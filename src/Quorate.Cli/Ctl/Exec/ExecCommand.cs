using System.CommandLine;
using Quorate.Cli.Ctl.Dumps;
using Quorate.Cli.Ctl.Keys;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Exec;

/// <summary><c>quorate exec PREFIX... -- COMMAND ARGS</c></summary>
internal sealed class ExecCommand
{
    public const string Name = "exec";

    private const int QuietSeconds = 2;

    private readonly Argument<string[]> _prefixes = new("PREFIX")
    {
        Description = "The folders to read. With app/, the key app/Smtp/Host becomes the variable Smtp__Host. A "
            + "later folder overrides an earlier one.",
        Arity = ArgumentArity.OneOrMore,
    };

    private readonly Option<bool> _optional = new("--optional") { Description = "Allow a PREFIX without keys." };

    private readonly Option<string> _separator = new("--separator")
    {
        Description = "Stands for / in the names of variables.",
        HelpName = "TEXT",
        DefaultValueFactory = static _ => SettingNames.DotNetSeparator,
    };

    private readonly Option<string[]> _allowed = new("--allow")
    {
        Description = "Let a key set this variable, even if it is already set or can load code, as PATH and "
            + "LD_PRELOAD can. Can be repeated.",
        HelpName = "NAME",
    };

    private readonly Option<bool> _restart = new("--restart")
    {
        Description = "Stop and start COMMAND when its variables change. It keeps running while the cluster is "
            + "unavailable or a key is unusable.",
    };

    private readonly Option<TimeSpan?> _settle = Duration.Option(
        "--settle",
        $"With --restart, wait until changes have been quiet for this long, or at most {ChangeBursts.DelayFactorMax} "
        + $"times as long. [default: {QuietSeconds}s]");

    private readonly Option<string[]> _command = TrailingCommand.NewOption();

    public static Command Create(CliContext context)
    {
        var exec = new ExecCommand();
        var options = new ClientOptions(context) { FailsOverEarly = true };
        var command = new Command(Name, "Run a command with keys as environment variables.")
        {
            exec._prefixes, exec._optional, exec._separator, exec._allowed, exec._restart, exec._settle, exec._command,
        };
        options.AddTo(command);
        ClientCommand.SetBody(command, options, context, exec.RunAsync);
        return command;
    }

    // An empty word is usually an unset shell variable, and would give the command every secret in the store.
    private static Bytes ReadPrefix(string text) => text is ""
        ? throw CommandException.Usage("PREFIX must not be empty")
        : SettingNames.AsFolder(ArgumentBytes.Of(text));

    private async Task<int> RunAsync(ParseResult parsed, ClientCall call, CancellationToken cancellationToken)
    {
        if (parsed.GetValue(_command) is not [_, ..] words)
        {
            throw CommandException.Usage("COMMAND is missing; put -- between the prefixes and the command");
        }

        if (parsed.GetValue(_settle) is not null && !parsed.GetValue(_restart))
        {
            throw CommandException.Usage("--settle applies only to --restart");
        }

        Bytes[] prefixes = [.. parsed.GetRequiredValue(_prefixes).Select(ReadPrefix)];
        var environment = new PrefixEnvironment(call, prefixes, SyntaxFlags.Read(parsed, _separator)!)
        {
            IsOptional = parsed.GetValue(_optional),
            Allowed = parsed.GetValue(_allowed) ?? [],
        };
        var command = new ChildCommand(words) { IsMainJob = true };
        using var interruption = new Interruption(call.Context, cancellationToken);
        try
        {
            var variables = await environment.ReadAsync(interruption.Token);
            if (parsed.GetValue(_restart))
            {
                var quietTime = parsed.GetValue(_settle) ?? TimeSpan.FromSeconds(QuietSeconds);
                var restarting = new RestartingCommand(call, command, environment, quietTime);
                return await restarting.RunAsync(variables, interruption.Token);
            }

            // The command may run for months, and needs no connection.
            await call.DisposeAsync();
            return await command.RunAsync(call.Context, variables, interruption.Token);
        }
        catch (OperationCanceledException) when (interruption.HasCome)
        {
            throw new CommandException("interrupted; the command was not started");
        }
    }
}
