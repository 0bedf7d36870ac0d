using System.Diagnostics;
using System.Globalization;
using System.Text;
using Quorate.Compat.Tests.Servers;

namespace Quorate.Compat.Tests.Etcdctl;

/// <summary>What a call of etcdctl printed, and how it ended.</summary>
internal sealed record EtcdctlRun(int ExitCode, string Output, string Errors)
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    /// <summary>Runs etcdctl until it exits, or interrupts it once it has printed the given text.</summary>
    public static async Task<EtcdctlRun> OfAsync(IEnumerable<string> arguments, string input, string? until)
    {
        using var process = Process.Start(new ProcessStartInfo(EtcdPrograms.Etcdctl, arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["ETCDCTL_API"] = "3", ["ETCDCTL_COMMAND_TIMEOUT"] = "1m" },
        })!;
        using var limit = new CancellationTokenSource(Patience);
        var errors = process.StandardError.ReadToEndAsync(CancellationToken.None);
        await process.StandardInput.WriteAsync(input);
        if (until is null)
        {
            process.StandardInput.Close();
        }

        var output = new StringBuilder();
        try
        {
            await ReadAsync(process, output, until, limit.Token);
            await process.WaitForExitAsync(limit.Token);
        }
        catch (OperationCanceledException)
        {
            process.Kill();
            output.Append("(did not end)");
            await process.WaitForExitAsync(CancellationToken.None);
        }

        return new EtcdctlRun(process.ExitCode, output.ToString(), await errors);
    }

    private static async Task ReadAsync(
        Process process, StringBuilder output, string? until, CancellationToken cancellationToken)
    {
        while (await process.StandardOutput.ReadLineAsync(cancellationToken) is { } line)
        {
            output.Append(line).Append('\n');
            if (until is not null && Masks.Decode(output.ToString()).Contains(until, StringComparison.Ordinal))
            {
                until = null;

                // Use SIGTERM, because background processes may ignore SIGINT and their children inherit that.
                await Checkout.RunAsync("kill", "-TERM", process.Id.ToString(CultureInfo.InvariantCulture));
            }
        }
    }
}
