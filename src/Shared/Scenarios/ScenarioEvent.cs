using Quorate.Raft;

namespace Shared;

/// <summary>Something that happened at a member, for an observer that needs more than the scenario's output.</summary>
internal abstract record ScenarioEvent
{
    private ScenarioEvent()
    {
    }

    public sealed record Reported(RaftFact Fact) : ScenarioEvent;

    /// <summary>A client is about to propose a write.</summary>
    public sealed record WriteAsked(ProposalId Id) : ScenarioEvent;

    public sealed record WriteRejected(ProposalId Id) : ScenarioEvent;

    public sealed record Applied(EntryHeader Entry) : ScenarioEvent;

    /// <summary>A client is about to read. Only a linearizable read goes through the core.</summary>
    public sealed record ReadAsked(ReadId Id, string Level, bool IsLinearizable) : ScenarioEvent;

    public sealed record ReadAnswered(ReadAnswer Answer) : ScenarioEvent;

    public sealed record ChangeRejected(ConfigRefusal Reason) : ScenarioEvent;
}
