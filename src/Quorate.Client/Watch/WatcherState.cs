namespace Quorate.Client;

/// <summary>The state of a watch on its stream.</summary>
internal enum WatcherState
{
    /// <summary>The watch is waiting to be created on a member.</summary>
    Waiting,

    /// <summary>The watch receives events from a member.</summary>
    Active,

    /// <summary>
    /// The watch is paused because its buffer is full. It resumes once its reader has drained the buffer.
    /// </summary>
    Parked,

    /// <summary>The watch has ended.</summary>
    Gone,
}
