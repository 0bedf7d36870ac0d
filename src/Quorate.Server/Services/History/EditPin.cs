using System.Buffers.Binary;
using System.Security.Cryptography;
using Quorate.Mvcc;

namespace Quorate.Server.Services;

/// <summary>
/// Keeps the history that a revert in parts still needs. Each part renews the pin, and the last one releases it.
/// </summary>
internal sealed class EditPin(KvCalls kv, KeyEdit edit, long resolvedRevision, CallOptions options)
{
    /// <summary>Long enough to start an interrupted revert again.</summary>
    public const int TimeToLiveMinutes = 10;

    private readonly CallOptions _options = options with { RequestId = default };

    private Revision? Needed => NeededBy(edit, resolvedRevision);

    /// <summary>The oldest revision that the later parts of an edit read; null if they need no history.</summary>
    public static Revision? NeededBy(KeyEdit edit, long resolvedRevision) => edit switch
    {
        { Cursor: null } => null,
        KeyEdit.Revert => new Revision(resolvedRevision),
        KeyEdit.Undo undo => new Revision(undo.Revision - 1),
        _ => null,
    };

    /// <summary>Takes or renews the pin. Returns the error if that fails.</summary>
    public async ValueTask<Failure?> RenewAsync()
    {
        if (Needed is not { } revision)
        {
            return null;
        }

        const long TimeToLiveMs = TimeToLiveMinutes * TimeSpan.MillisecondsPerMinute;
        var pin = new ClaimCommand(IdOf(revision), revision, TimeToLiveMs, edit.Label, []);
        var error = (await kv.WriteAsync(pin, _options)).Rejected;

        // The part has been planned, so a policy keeps its keys although the revision is compacted.
        return error?.Code == FailureCode.Compacted ? null : error;
    }

    /// <summary>Releases the pin. If that fails, the pin expires.</summary>
    public async ValueTask ReleaseAsync()
    {
        if (Needed is { } revision)
        {
            await kv.WriteAsync(new ReleaseCommand(IdOf(revision)), _options);
        }
    }

    // The id does not depend on the run, so a revert that is started again takes over the pin of the earlier run.
    private ulong IdOf(Revision revision)
    {
        var keys = edit.Reads.FirstOrDefault();
        var hash = SHA256.HashData(HistoryToken.Identify($"pin {revision.Value}", keys.Key, keys.RangeEnd));
        return Math.Max(1, BinaryPrimitives.ReadUInt64LittleEndian(hash));
    }
}
