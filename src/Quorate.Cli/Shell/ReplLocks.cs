using Quorate.Cli.Ctl;
using Quorate.Cli.Ctl.Locks;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Client;

namespace Quorate.Cli.Shell;

/// <summary>The locks that a shell holds from one command to another.</summary>
internal sealed class ReplLocks(ClientCall call, ByteNotation notation, ReplNotices notices) : IAsyncDisposable
{
    private readonly SortedDictionary<Bytes, (IHeldLock Lock, CancellationTokenRegistration Warning)> _taken = [];

    /// <summary>The names of the locks that are still held.</summary>
    public IEnumerable<Bytes> Held =>
        _taken.Where(one => !one.Value.Lock.Lost.IsCancellationRequested).Select(one => one.Key);

    /// <summary>Acquires a lock.</summary>
    /// <exception cref="CommandException">
    /// This shell already holds the lock, or another client does and waiting is off.
    /// </exception>
    public async Task<IHeldLock> AcquireAsync(
        Bytes name, HoldOptions options, bool waits, CancellationToken cancellationToken)
    {
        if (Held.Contains(name))
        {
            throw new CommandException($"this shell already holds {notation.WordOf(name)}; `unlock` releases it");
        }

        await GiveBackAsync(name);
        var held = await call.AskAsync(
            async client => waits
                ? await client.Lock.AcquireAsync(name, options, cancellationToken)
                : await client.Lock.TryAcquireAsync(name, options, cancellationToken),
            cancellationToken);
        if (held is null)
        {
            var oldest = await LockCaller.FindOldestAsync(call.Client, name, cancellationToken);
            var holder = oldest?.DescribeAt(call.Context.Time.GetUtcNow());
            throw new CommandException($"another client holds {notation.WordOf(name)}{holder}; omit --try to wait");
        }

        _taken[name] = (held, held.Lost.Register(() => notices.Warn(() => WasLost(name))));
        return held;
    }

    /// <summary>Releases a lock.</summary>
    /// <exception cref="CommandException">The lock was not held, or has been lost.</exception>
    public async Task ReleaseAsync(Bytes name)
    {
        var fault = Held.Contains(name) ? null
            : _taken.ContainsKey(name) ? WasLost(name)
            : $"this shell does not hold {notation.WordOf(name)}; `info` lists its locks";
        await GiveBackAsync(name);
        if (fault is not null)
        {
            throw new CommandException(fault);
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        foreach (var name in _taken.Keys.ToArray())
        {
            await GiveBackAsync(name);
        }
    }

    private async Task GiveBackAsync(Bytes name)
    {
        if (_taken.Remove(name, out var taken))
        {
            await taken.Warning.DisposeAsync();
            await taken.Lock.DisposeAsync();
        }
    }

    private string WasLost(Bytes name) =>
        $"the lock {notation.WordOf(name)} was lost with its lease or key; another client may hold it";
}
