namespace Quorate.Simulator;

/// <summary>The outcome that was reported to the client.</summary>
public enum OperationOutcome
{
    Pending,
    Done,
    NotDone,
    Unknown,
}
