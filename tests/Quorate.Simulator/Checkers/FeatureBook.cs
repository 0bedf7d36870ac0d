using System.Runtime.CompilerServices;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Simulator;

/// <summary>
/// Checks three feature level invariants against the committed log. The level rises only once all machines support it.
/// All members have the same level at each index. No log contains a command before its level is active.
/// </summary>
internal sealed class FeatureBook(int machines, uint oldLevel)
{
    private const string Name = "Features";
    private readonly bool[] _isUpgraded = new bool[machines];
    private readonly Dictionary<EntryId, uint> _raises = [];
    private readonly HashSet<EntryId> _commands = [];
    private readonly List<(ulong Index, uint Level)> _levels = [(0, 1)];

    /// <summary>The level that machines support until they are upgraded.</summary>
    public uint OldLevel => oldLevel;

    /// <summary>
    /// Whether the run upgrades to a test-only feature level (see <see cref="NextLevelTable"/>) instead of a real one.
    /// </summary>
    public bool IsNextMadeUp => oldLevel == FeatureLevels.Latest;

    /// <summary>Whether any machine has run a build with the test-only feature level.</summary>
    public bool HasRunMadeUpBuild => IsNextMadeUp && _isUpgraded.Contains(true);

    /// <summary>Whether a committed entry has raised the feature level above <c>OldLevel</c>.</summary>
    public bool HasRisen => _levels[^1].Level > oldLevel;

    /// <summary>Records that a machine has been upgraded, possibly after a rollback.</summary>
    public void Upgraded(int node) => _isUpgraded[node] = true;

    /// <summary>Records a command when it is first written to any disk.</summary>
    public void EntrySeen(EntryId id, ReadOnlyMemory<byte> payload)
    {
        if (payload.Span[1] == NextLevelTable.CommandKind)
        {
            // This command needs the test-only feature level. A member proposes it only after applying the entry that
            // activates that level, so that entry must already be committed.
            Demand(HasRisen, $"a command of the next level stands at {id}, and that level is not in force");
            _commands.Add(id);
        }
        else if (CommandCodec.TryRead(payload, out var command, out _)
            && command is FeatureLevelCommand { Level: var level })
        {
            Demand(
                level <= oldLevel || !_isUpgraded.Contains(false),
                $"the level rises at {id}, and machine {Array.IndexOf(_isUpgraded, false)} has the old build");
            _raises[id] = level;
        }
    }

    /// <summary>Called for each committed entry, in order.</summary>
    public void Committed(EntryId id)
    {
        Demand(HasRisen || !_commands.Contains(id), $"the command at {id} is committed before its level is in force");
        if (_raises.TryGetValue(id, out var level) && level > _levels[^1].Level)
        {
            _levels.Add((id.Index.Value, level));
        }
    }

    /// <summary>
    /// Checks that a machine has the feature level that the committed log prescribes at its applied index. The log only
    /// raises the level, so this also detects a decrease.
    /// </summary>
    public void Applied(int node, ulong index, uint level)
    {
        var expected = _levels.FindLast(risen => risen.Index <= index).Level;
        Demand(level == expected, $"level {level} is in force on machine {node} at {index}, not level {expected}");
    }

    /// <summary>
    /// Checks the response to a command that needs the test-only feature level. The command must be rejected before
    /// that level is active. After that, it must not be rejected because of the feature level.
    /// </summary>
    /// <param name="outcome">The response.</param>
    /// <param name="levelAsked">The machine's feature level at the time of the request.</param>
    /// <param name="levelNow">Its current feature level.</param>
    public void Answered(in ProposeOutcome outcome, uint levelAsked, uint levelNow)
    {
        Demand(
            levelAsked <= FeatureLevels.Latest || outcome.Refused != RefusalReason.FeatureLevel,
            $"a command of level {levelAsked} was refused for its level, which was in force");
        Demand(
            levelNow > FeatureLevels.Latest || outcome.Kind == OutcomeKind.NotDone,
            $"a command of the next level was not refused at level {levelNow}, but {outcome}");
    }

    /// <summary>
    /// Checks the replicated counter that the test-only <c>Add</c> command updates. The node and the model must agree
    /// on how many numbers were added, and on their sum.
    /// </summary>
    public void DemandTally(int node, ReadView view, ModelStore model)
    {
        var tables = view.Root.Tables;
        var tally = (NextLevelTable)tables[tables.FindAppliedBy(NextLevelTable.CommandKind)];
        Demand(
            (tally.Count, tally.Sum) == (model.Added, model.Sum),
            $"machine {node} counts {tally.Count} numbers of sum {tally.Sum}, not {model.Added} of {model.Sum}");
    }

    /// <summary>
    /// Called when a node's build is rejected as too old. Checks that the feature level has in fact been raised.
    /// </summary>
    public void TooOld(int node, string words) =>
        Demand(HasRisen, $"machine {node} meets a feature level that is not in force: {words}");

    private static void Demand(
        bool condition, [InterpolatedStringHandlerArgument(nameof(condition))] Because because)
    {
        if (!condition)
        {
            throw new CheckerException(Name, because.ToString());
        }
    }
}
