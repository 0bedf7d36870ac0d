using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Quorate.Mvcc;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>Everything outside that a member stands on. The simulator gives its own.</summary>
public sealed class MemberSeams
{
    /// <summary>Files and directories.</summary>
    public required IFileSystem Files { get; init; }

    /// <summary>Makes the disk of the log for who hears of its writes. Disposed with the member.</summary>
    public required Func<ILogDiskListener, ILogDisk> LogDisk { get; init; }

    /// <summary>Asks how full the disk of the data directory is; null where there is none.</summary>
    public Func<DiskRoom?>? MeasureDisk { get; init; }

    /// <summary>The memory that the process may use; null if it is unknown.</summary>
    internal long? MemoryLimitBytes { get; init; }

    /// <summary>Connections to other members.</summary>
    public required IPeerTransport Transport { get; init; }

    /// <summary>What whoever speaks HTTP to the Raft listener is answered; empty for nothing.</summary>
    public ReadOnlyMemory<byte> AnswerToHttp { get; init; }

    /// <summary>Chance.</summary>
    public required IRandomSource Random { get; init; }

    /// <summary>Loggers.</summary>
    public required ILoggerFactory Loggers { get; init; }

    /// <summary>Where waiters are told.</summary>
    public ICompletionDispatcher Completions { get; init; } = new InlineCompletions();

    /// <summary>
    /// Does two pieces of a start that share nothing, as <see cref="SideBySide.Run"/> does. By default one after the
    /// other.
    /// </summary>
    public Action<Action, Action> RunBoth { get; init; } = static (first, second) => (first + second)();

    /// <summary>Meters; null counts for nobody.</summary>
    public IMeterFactory? Meters { get; init; }

    /// <summary>Measures syncs and applies, for metrics and the log; null measures nothing.</summary>
    public TimeProvider? Stopwatch { get; init; }

    /// <summary>
    /// The clock for leases and claims. Null uses <see cref="Stopwatch"/>, or counts ticks if that is null too.
    /// </summary>
    internal TimeProvider? Clock { get; init; }

    /// <summary>Called while startup loads the state, with the bytes that it has read and their total.</summary>
    internal Action<long, long>? LoadProgress { get; init; }

    /// <summary>Returns freed memory to the system. Called when an idle member has freed much.</summary>
    internal Action? TrimMemory { get; init; }

    /// <summary>Memory settings of the state machine.</summary>
    public StateMachineOptions State { get; init; } = new();
}
