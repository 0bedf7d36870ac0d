using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Quorate.Mvcc;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>A member's external dependencies, which the simulator replaces.</summary>
public sealed class MemberSeams
{
    /// <summary>Files and directories.</summary>
    public required IFileSystem Files { get; init; }

    /// <summary>
    /// Creates the disk that the WAL writes to. The argument is the listener that the disk notifies about its writes.
    /// The disk is disposed with the member.
    /// </summary>
    public required Func<ILogDiskListener, ILogDisk> LogDisk { get; init; }

    /// <summary>Measures the data directory's disk; null if there is no disk.</summary>
    public Func<DiskRoom?>? MeasureDisk { get; init; }

    /// <summary>The memory that the process may use; null if it is unknown.</summary>
    internal long? MemoryLimitBytes { get; init; }

    /// <inheritdoc cref="PeerHello.Build"/>
    internal string Build { get; init; } = "";

    /// <summary>Connections to other members.</summary>
    public required IPeerTransport Transport { get; init; }

    /// <summary>The response to an HTTP request on the peer port; empty for none.</summary>
    public ReadOnlyMemory<byte> AnswerToHttp { get; init; }

    /// <summary>The source of randomness.</summary>
    public required IRandomSource Random { get; init; }

    /// <summary>Creates the member's loggers.</summary>
    public required ILoggerFactory Loggers { get; init; }

    /// <summary>Chooses the threads on which callers are notified that their requests have completed.</summary>
    public ICompletionDispatcher Completions { get; init; } = new InlineCompletions();

    /// <summary>
    /// Runs two independent startup tasks; see <see cref="SideBySide.Run"/>. By default they run sequentially.
    /// </summary>
    public Action<Action, Action> RunBoth { get; init; } = static (first, second) => (first + second)();

    /// <summary>Creates the meters; null if no metrics are collected through a factory.</summary>
    public IMeterFactory? Meters { get; init; }

    /// <summary>The clock that times fsyncs and applies for metrics and logging; null disables the timing.</summary>
    public TimeProvider? Stopwatch { get; init; }

    /// <summary>
    /// The clock for the expiry of leases, compaction pins and key reservations. It defaults to
    /// <see cref="Stopwatch"/>. If both are null, the member measures time by counting ticks.
    /// </summary>
    internal TimeProvider? Clock { get; init; }

    /// <summary>Reports progress while startup loads the state: the bytes read so far, and the total to read.</summary>
    internal Action<long, long>? LoadProgress { get; init; }

    /// <summary>
    /// Returns freed memory to the operating system. Called when a member is idle and has freed a lot of memory.
    /// </summary>
    internal Action? TrimMemory { get; init; }

    /// <summary>Memory settings of the state machine.</summary>
    public StateMachineOptions State { get; init; } = new();
}
