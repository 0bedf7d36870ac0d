using Quorate.Cli.Errors;
using Quorate.Cli.Platform;
using Quorate.Cli.Serve;
using Quorate.Cli.Terminal;
using Quorate.Storage;

namespace Quorate.Cli;

/// <summary>The executable: the composition root.</summary>
internal static class Program
{
    public static int Main(string[] args)
    {
        var isEtcd = ProgramName.IsEtcd;

        // etcd's subcommands get one error as unknown commands, instead of one for each flag that serve lacks.
        args = isEtcd && args is not ["grpc-proxy" or "gateway", ..] ? [ServeCommand.Name, .. args] : args;
        ProcessSetup.EnableSigint(args);
        DescriptorLimit.Raise();
        using var console = OperatingSystem.IsWindows() ? new WindowsConsole() : null;
        var context = CliContext.OfThisProcess() with { IsCalledEtcd = isEtcd };
        if (ProcessSetup.FindInvalidArgument(args) is not { } invalid)
        {
            return QuorateCommand.Run(args, context);
        }

        context.Error.WriteLine(
            $"error: the argument '{TablePrinter.Printable(invalid)}' is not valid UTF-8; convert it to UTF-8, or pass "
            + "a binary value on standard input");
        return ExitCodes.Usage;
    }
}
