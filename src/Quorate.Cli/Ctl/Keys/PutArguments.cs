using System.CommandLine;
using Quorate.Cli.Ctl.Leases;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Keys;

/// <summary>What <c>put</c> writes, on the command line and in the shell.</summary>
/// <param name="Put">The key, the value and the etcdctl-compatible options.</param>
/// <param name="IfRevision">The mod revision that the key must have, if any.</param>
/// <param name="TimeToLive">The TTL of a new lease for the key, if any.</param>
internal sealed record PutRequest(Op.Put Put, long? IfRevision, TimeSpan? TimeToLive)
{
    /// <exception cref="CommandException">The condition does not hold.</exception>
    public Task<PutAnswer> RunAsync(ClientCall call, CancellationToken cancellationToken)
    {
        return WithLeaseAsync(call, WriteAsync, cancellationToken);

        Task<PutAnswer> WriteAsync(Op.Put put) => IfRevision is { } revision
            ? PutCondition.PutAsync(call, put, revision, cancellationToken)
            : call.AskAsync(
                client => client.Kv.PutAsync(put.Key, put.Value, put.Options, cancellationToken), cancellationToken);
    }

    /// <summary>Grants the lease for the TTL, if there is one, and passes the put to a function.</summary>
    public Task<T> WithLeaseAsync<T>(ClientCall call, Func<Op.Put, Task<T>> write, CancellationToken cancellationToken)
    {
        return TimeToLive is { } ttl ? TtlLeases.WriteAsync(call, ttl, WriteWith, cancellationToken) : write(Put);

        Task<T> WriteWith(LeaseId lease) => write(Put with { Options = Put.Options! with { Lease = lease } });
    }
}

/// <summary>The arguments and options of <c>put</c>, on the command line and in the shell.</summary>
internal sealed class PutArguments(WriteOptions writes)
{
    private readonly PutCondition _condition = new();

    private readonly Option<long> _ttl = Duration.TtlOption(
        "--ttl",
        "Delete the key after this time, such as 30s or 1h, by attaching it to a new lease. The table of get shows "
        + "the remaining seconds. Over HTTP, use PUT /key/KEY?ttl=30s and GET /key/KEY?verbose.");

    public void AddTo(Command command)
    {
        writes.AddTo(command);
        command.Options.Add(_ttl);
        _condition.AddTo(command);
    }

    /// <inheritdoc cref="WriteOptions.Read"/>
    public PutRequest Read(ParseResult parsed, byte[]? input)
    {
        var put = writes.Read(parsed, input);
        var revision = _condition.Read(parsed, put.Options!);
        if (parsed.GetResult(_ttl) is null)
        {
            return new PutRequest(put, revision, TimeToLive: null);
        }

        if (parsed.GetValue(_ttl) < 1)
        {
            throw CommandException.Usage("--ttl must be at least 1s; omit it for a key that does not expire");
        }

        if (put.Options!.Lease != LeaseId.None || put.Options.IgnoreLease)
        {
            throw CommandException.Usage(
                "--ttl creates a new lease and cannot be combined with --lease or --ignore-lease");
        }

        return new PutRequest(put, revision, TimeSpan.FromSeconds(parsed.GetValue(_ttl)));
    }
}
