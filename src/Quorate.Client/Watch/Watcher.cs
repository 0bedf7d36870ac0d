using System.Diagnostics;
using System.Threading.Channels;
using Quorate.Protocol;

namespace Quorate.Client;

/// <summary>
/// One watch: its buffered responses, and the revision from which it resumes. All events before revision
/// <see cref="_next"/> are buffered or have been read.
/// </summary>
internal sealed class Watcher(KeyRange keys, WatchOptions options, int answersMax)
{
    private readonly long _addedAt = Stopwatch.GetTimestamp();
    private readonly List<Event> _pieces = [];
    private readonly Channel<WatchAnswer> _answers = Channel.CreateBounded<WatchAnswer>(
        new BoundedChannelOptions(answersMax) { SingleReader = true, SingleWriter = true });

    private long _next = options.StartRevision;
    private ulong _clusterId;

    /// <summary>The buffered responses.</summary>
    public ChannelReader<WatchAnswer> Answers => _answers.Reader;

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

    /// <summary>The time since the watch was added.</summary>
    public TimeSpan Age => Stopwatch.GetElapsedTime(_addedAt);

    /// <summary>Builds the request that creates the watch, from the first revision that it has not received.</summary>
    public WatchCreateRequest ToRequest()
    {
        _pieces.Clear();
        var request = new WatchCreateRequest
        {
            Key = keys.Key.Wire,
            RangeEnd = keys.End.Wire,
            StartRevision = _next,
            PrevKv = options.ReturnPrevious,
            WatchId = Id,
            Fragment = true,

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

        _clusterId = header.ClusterId;
        _next = _next == 0 ? header.Revision + 1 : _next;
        if (!WasCreated && options.TellCreated)
        {
            _answers.Writer.TryWrite(new WatchAnswer(header, []));
        }

        WasCreated = true;
        Refreshes = 0;
    }

    /// <summary>Records that all events up to the header's revision have been received.</summary>
    public void Reached(AnswerHeader header)
    {
        _next = Math.Max(_next, header.Revision + 1);
        if (options.TellProgress)
        {
            // If the buffer is full, drop this progress notification. The buffered responses already show progress.
            _answers.Writer.TryWrite(new WatchAnswer(header, []));
        }
    }

    /// <summary>Buffers events. Returns false if the buffer is full; they must then be requested again.</summary>
    public bool TryTake(WatchResponse response, AnswerHeader header)
    {
        _pieces.AddRange(response.Events);
        if (response.Fragment)
        {
            return true;
        }

        var events = _pieces.ConvertAll(static change => new WatchEvent(
            (WatchEventKind)change.Type, KvAnswers.Of(change.Kv), KvAnswers.OfPrevious(change.PrevKv)));
        _pieces.Clear();
        if (!_answers.Writer.TryWrite(new WatchAnswer(header, events)))
        {
            return false;
        }

        _next = events[^1].Revision + 1;
        return true;
    }

    /// <summary>Ends the watch with an error, after the buffered responses.</summary>
    public void Fail(Exception why) => _answers.Writer.TryComplete(
        why is QuorateException { Reason: QuorateErrorReason.PermissionDenied } denial ? NameKeys(denial) : why);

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
