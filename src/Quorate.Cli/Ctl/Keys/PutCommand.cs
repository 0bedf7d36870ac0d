using System.CommandLine;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Keys;

/// <summary><c>quorate put KEY VALUE</c></summary>
internal static class PutCommand
{
    public const string Name = "put";

    // The most that is read from standard input. No cluster's request limit (by default 1.5 MiB) can be higher.
    private const int ValueBytesMax = 64 * 1024 * 1024;

    public static Command Create(CliContext context)
    {
        var (writes, options) = (new WriteOptions(), new ClientOptions(context));
        var command = new Command(Name, "Set the value of a key.");
        var ttl = Duration.TtlOption(
            "--ttl", "Delete the key after this time, such as 30s or 1h, by attaching it to a new lease.");
        writes.AddTo(command);
        command.Options.Add(ttl);
        options.AddTo(command, printsKeys: true);
        ClientCommand.SetBody(command, options, context, async (parsed, call, cancellationToken) =>
        {
            // Do not read from a terminal: to a user who forgot the value, the command would seem to hang.
            var input = writes.WantsInput(parsed) && !context.IsInteractive
                ? await ReadAsync(context.RawIn, cancellationToken)
                : [];
            var put = writes.Read(parsed, input);
            call.NewPrinter().Print(parsed.GetResult(ttl) is null
                ? await PutAsync(call, put, put.Options, cancellationToken)
                : await PutWithTtlAsync(call, put, parsed.GetValue(ttl), cancellationToken));
            return ExitCodes.Ok;
        });
        return command;
    }

    private static Task<PutAnswer> PutAsync(
        ClientCall call, Op.Put put, PutOptions? options, CancellationToken cancellationToken) =>
        call.AskAsync(client => client.Kv.PutAsync(put.Key, put.Value, options, cancellationToken), cancellationToken);

    private static async Task<PutAnswer> PutWithTtlAsync(
        ClientCall call, Op.Put put, long seconds, CancellationToken cancellationToken)
    {
        var options = put.Options ?? new PutOptions();
        if (seconds < 1 || options.Lease != LeaseId.None || options.IgnoreLease)
        {
            throw CommandException.Usage(seconds < 1
                ? "--ttl must be at least 1s; omit it for a key that does not expire"
                : "--ttl creates a new lease and cannot be combined with --lease or --ignore-lease");
        }

        var lease = await call.AskAsync(
            client => client.Lease.GrantAsync(TimeSpan.FromSeconds(seconds), cancellationToken: cancellationToken),
            cancellationToken);
        try
        {
            return await PutAsync(call, put, options with { Lease = lease.Id }, cancellationToken);
        }
        catch (QuorateException fault) when (fault.IsRejection)
        {
            // Revoke the lease that was created for this put. If that fails, the lease just expires. Revoking is safe
            // only after a definite rejection: if the put had been applied, it would delete the key.
            Task revoking = call.Client.Lease.RevokeAsync(lease.Id, cancellationToken);
            await revoking.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
    }

    private static async Task<byte[]> ReadAsync(Stream input, CancellationToken cancellationToken)
    {
        using var read = new MemoryStream();
        var buffer = new byte[64 * 1024];
        int count;
        while ((count = await input.ReadAsync(buffer, cancellationToken)) > 0)
        {
            read.Write(buffer, 0, count);
            if (read.Length > ValueBytesMax)
            {
                throw new CommandException("the value on standard input is too large; the limit is 1.5 MiB")
                {
                    Code = "too_large",
                };
            }
        }

        return read.ToArray();
    }
}
