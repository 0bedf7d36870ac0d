using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Threading.Channels;
using Quorate.Protocol;

namespace Quorate.Client;

/// <summary>
/// One watch: its buffered responses, and the revision from which it resumes. All events before revision
/// <see cref="_next"/> are buffered or have been read.
/// </summary>
internal sealed class Watcher(KeyRange keys, WatchOptions options, int responsesMax)
{
    // The approximate size of the objects that make up a response, or a key-value pair.
    private const int OverheadBytes = 200;

    // A watch that lacks fewer revisions than this has caught up.
    private const int BacklogRevisions = 32;

    private static readonly TimeSpan CatchUpTime = TimeSpan.FromSeconds(30);

    private readonly long _addedAt = Stopwatch.GetTimestamp();
    private readonly List<Event> _pieces = [];
    private readonly Channel<WatchAnswer> _responses = Channel.CreateBounded<WatchAnswer>(
        new BoundedChannelOptions(options.MaxBufferedBytes > 0 ? int.MaxValue : responsesMax)
        {
            SingleReader = true,
            SingleWriter = true,
        });

    private long _next = options.StartRevision;
    private long _bufferedBytes;
    private ulong _clusterId;
    private long _createdRevision, _requestedAt;
    private bool _usesFragments;

    /// <summary>The buffered responses.</summary>
    public ChannelReader<WatchAnswer> Responses => _responses.Reader;

    /// <summary>The watch's ID on its stream. The ID changes each time the client recreates the watch.</summary>
    public long Id { get; set; }

    /// <summary>The watch's state on its stream.</summary>
    public WatcherState State { get; set; }

    /// <summary>The stream that carries the watch.</summary>
    public WatchStream? Stream { get; set; }

    /// <summary>How many times the auth token was rejected since a member last confirmed this watch.</summary>
    public int Refreshes { get; set; }

    /// <summary>Whether a member has ever confirmed the watch's creation.</summary>
    public bool WasCreated { get; private set; }

    /// <inheritdoc cref="WatchOptions.DetectsRollback"/>
    public bool DetectsRollback => options.DetectsRollback;

    /// <summary>Whether the backlog has arrived, so that the watch should be created again without fragments.</summary>
    public bool HasCaughtUp { get; private set; }

    /// <summary>The size of the watched range's bounds.</summary>
    public int KeyBytes => keys.Key.Length + keys.End.Length;

    /// <summary>The time since the watch was added.</summary>
    public TimeSpan Age => Stopwatch.GetElapsedTime(_addedAt);

    /// <summary>Builds the request that creates the watch, from the first revision that it has not received.</summary>
    public WatchCreateRequest ToRequest()
    {
        // Fragments help only to keep a backlog within a limit in bytes. They are costly for etcd, whose time to split
        // a response grows with the square of the number of events.
        _usesFragments = options.MaxBufferedBytes > 0 && _next > 0 && !HasCaughtUp;
        (HasCaughtUp, _requestedAt) = (false, Stopwatch.GetTimestamp());
        _pieces.Clear();
        var request = new WatchCreateRequest
        {
            Key = keys.Key.Wire,
            RangeEnd = keys.End.Wire,
            StartRevision = _next,
            PrevKv = options.ReturnPrevious,
            WatchId = Id,
            Fragment = _usesFragments,

            // Always request progress notifications. Without them, an idle watch's revision would not advance, and
            // could be compacted by the time the watch has to resume.
            ProgressNotify = true,
        };
        if (options.IgnorePuts)
        {
            request.Filters.Add(WatchCreateRequest.Types.FilterType.Noput);
        }

        if (options.IgnoreDeletes)
        {
            request.Filters.Add(WatchCreateRequest.Types.FilterType.Nodelete);
        }

        return request;
    }

    /// <summary>Handles a member's confirmation that the watch is created.</summary>
    public void OnCreated(AnswerHeader header)
    {
        if (options.DetectsRollback && WasCreated && (header.ClusterId != _clusterId || header.Revision < _next - 1))
        {
            Fail(new QuorateException(QuorateErrorReason.Compacted, "the member has an older or different history"));
        }

        (_clusterId, _createdRevision) = (header.ClusterId, header.Revision);
        _next = _next == 0 ? header.Revision + 1 : _next;
        if (!WasCreated && options.TellCreated)
        {
            TryBuffer(new WatchAnswer(header, []));
        }

        WasCreated = true;
        CheckBacklog();
        Refreshes = 0;
    }

    /// <summary>Records that all events up to the header's revision have been received.</summary>
    public void Reached(AnswerHeader header)
    {
        // etcd 3.4.23 may send this ahead of events, so a watch that is created again must not start after it. That is
        // harmless only soon after the creation, before the start revision is likely to be compacted.
        HasCaughtUp = _usesFragments && _pieces.Count == 0 && Stopwatch.GetElapsedTime(_requestedAt) < CatchUpTime;
        _next = HasCaughtUp ? _next : Math.Max(_next, header.Revision + 1);
        if (options.TellProgress)
        {
            // If the buffer is full, drop this progress notification. The buffered responses already show progress.
            TryBuffer(new WatchAnswer(header, []));
        }
    }

    /// <summary>Buffers events. Returns false if the buffer is full; they must then be requested again.</summary>
    public bool TryTake(WatchResponse response, AnswerHeader header)
    {
        _pieces.AddRange(response.Events);

        // etcd sends up to 1,000 revisions of any size as the fragments of one response. Under a limit in bytes, only
        // the last revision, which may be incomplete, waits for the next fragment.
        var count = !response.Fragment ? _pieces.Count
            : options.MaxBufferedBytes > 0 ? _pieces.FindIndex(one => one.Kv.ModRevision == _pieces[^1].Kv.ModRevision)
            : 0;
        if (count == 0)
        {
            return true;
        }

        var events = new List<WatchEvent>(count);
        foreach (var change in CollectionsMarshal.AsSpan(_pieces)[..count])
        {
            events.Add(
                new((WatchEventKind)change.Type, KvResponses.Of(change.Kv), KvResponses.OfPrevious(change.PrevKv)));
        }

        _pieces.RemoveRange(0, count);
        if (!TryBuffer(new WatchAnswer(header, events)))
        {
            // etcd 3.4.23 may have sent a progress notification ahead of these events.
            _next = events[0].Revision;
            return false;
        }

        _next = events[^1].Revision + 1;
        CheckBacklog();
        return true;
    }

    /// <summary>Frees the buffer space of a response that was read from <see cref="Responses"/>.</summary>
    public void OnRead(WatchAnswer response)
    {
        if (options.MaxBufferedBytes > 0)
        {
            Interlocked.Add(ref _bufferedBytes, -SizeOf(response));
        }
    }

    /// <summary>Ends the watch with an error, after the buffered responses.</summary>
    public void Fail(Exception why) => _responses.Writer.TryComplete(
        why is QuorateException { Reason: QuorateErrorReason.PermissionDenied } denial ? NameKeys(denial) : why);

    private static long SizeOf(WatchAnswer response) =>
        OverheadBytes + response.Events.Sum(static change => SizeOf(change.KeyValue) + SizeOf(change.Previous));

    private static long SizeOf(KeyValue? kv) => kv is null ? 0 : OverheadBytes + kv.Key.Length + kv.Value.Length;

    private void CheckBacklog() =>
        HasCaughtUp = _usesFragments && _pieces.Count == 0 && _next + BacklogRevisions > _createdRevision;

    private bool TryBuffer(WatchAnswer response)
    {
        if (options.MaxBufferedBytes > 0)
        {
            if (Volatile.Read(ref _bufferedBytes) >= options.MaxBufferedBytes)
            {
                return false;
            }

            Interlocked.Add(ref _bufferedBytes, SizeOf(response));
        }

        return _responses.Writer.TryWrite(response);
    }

    // Adds the watched keys to a permission error, because the server's error string does not name them.
    private QuorateException NameKeys(QuorateException denial) => new(
        denial.Reason,
        $"{denial.Message}: cannot watch {(keys.End.IsEmpty ? "key" : "the range from")} {Interval.Show(keys.Key)}",
        denial.InnerException)
    {
        ServerMessage = denial.ServerMessage,
        Endpoint = denial.Endpoint,
    };
}
