using Quorate.Client;
using Quorate.Server.Services;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>Asks the server which keys an import must skip, one batch at a time.</summary>
internal sealed class ImportClassifier(ClientCall call, bool includesLeased)
{
    private const int BatchBytes = 128 * 1024, KeyOverheadBytes = 32, RepeatedKeyBytesMax = 1024;

    private readonly List<(Bytes Key, LeaseId Lease)> _keys = [];
    private long _bytes;
    private bool _isOlderMember;

    public bool Fits(byte[] key) => _bytes + key.Length <= BatchBytes;

    public void Add(byte[] key, long lease)
    {
        _keys.Add((key, new(lease)));
        _bytes += KeyOverheadBytes + key.Length;
    }

    /// <summary>Returns the skipped keys of the batch, and starts the next.</summary>
    public async Task<Dictionary<Bytes, SkippedKey>> FlushAsync(CancellationToken cancellationToken)
    {
        var skipped = _bytes == 0 ? [] : await ClassifyAsync(cancellationToken);

        // The last key is sent again, because the version key of a membership table is recognized by the row before it.
        _keys.RemoveRange(0, _keys is [.., { Key.Length: <= RepeatedKeyBytesMax }] ? _keys.Count - 1 : _keys.Count);
        _bytes = 0;
        return skipped.ToDictionary(static skip => skip.Key);
    }

    private async Task<IEnumerable<SkippedKey>> ClassifyAsync(CancellationToken cancellationToken)
    {
        try
        {
            if (!_isOlderMember)
            {
                return await call.AskAsync(
                    client => client.History.ClassifyAsync(_keys, includesLeased, cancellationToken),
                    cancellationToken);
            }
        }
        catch (QuorateException e) when (e.Reason == QuorateErrorReason.Unsupported)
        {
            _isOlderMember = true;
        }

        // Run the server's rules here, without its view of the store.
        var planned = _keys.ConvertAll(static one => new PlannedKey(one.Key.Memory, one.Lease.Value));
        return KeyClassifier.FindSkipped(planned, includesLeased, view: null)
            .Select(static skip => new SkippedKey(skip.Key, skip.Text.Code, skip.Text.Message));
    }
}
