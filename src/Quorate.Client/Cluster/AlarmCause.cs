namespace Quorate.Client;

/// <summary>Why an alarm was raised.</summary>
public enum AlarmCause
{
    /// <summary>The quota is reached, or the disk is nearly full.</summary>
    NoSpace = 1,

    /// <summary>The member's data differs from that of the others.</summary>
    Corrupt = 2,
}
