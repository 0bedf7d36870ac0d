using System.Runtime.CompilerServices;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Simulator;

/// <summary>
/// Holds feature levels against the committed log: the level in force rises once every machine can, is the same
/// everywhere at an equal index, and what it brings stands in no log before it.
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

    /// <summary>Whether the upgrade is to <see cref="NextLevelTable"/>, and not to a real level.</summary>
    public bool IsNextMadeUp => oldLevel == FeatureLevels.Latest;

    /// <summary>Whether the next level is in force, by the committed log.</summary>
    public bool HasRisen => _levels[^1].Level > oldLevel;

    /// <summary>A machine has the next build, for the first time or again.</summary>
    public void Upgraded(int node) => _isUpgraded[node] = true;

    /// <summary>A command was seen for the first time, on its way to a disk.</summary>
    public void EntrySeen(EntryId id, ReadOnlyMemory<byte> payload)
    {
        if (payload.Span[1] == NextLevelTable.CommandKind)
        {
            // A member proposes such a command only when it has applied the rise, so the rise is committed by now.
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

    /// <summary>The next entry of the log is committed.</summary>
    public void Committed(EntryId id)
    {
        Demand(HasRisen || !_commands.Contains(id), $"the command at {id} is committed before its level is in force");
        if (_raises.TryGetValue(id, out var level) && level > _levels[^1].Level)
        {
            _levels.Add((id.Index.Value, level));
        }
    }

    /// <summary>A machine has applied the log up to an index. Equal at every index, the level never falls.</summary>
    public void Applied(int node, ulong index, uint level)
    {
        var expected = _levels.FindLast(risen => risen.Index <= index).Level;
        Demand(level == expected, $"level {level} is in force on machine {node} at {index}, not level {expected}");
    }

    /// <summary>A client that asked for a command of the next level was answered.</summary>
    /// <param name="outcome">The answer.</param>
    /// <param name="levelAsked">The level in force on the asked machine when it was asked.</param>
    /// <param name="levelNow">The same, now.</param>
    public void Answered(in ProposeOutcome outcome, uint levelAsked, uint levelNow)
    {
        Demand(
            levelAsked <= FeatureLevels.Latest || outcome.Refused != RefusalReason.FeatureLevel,
            $"a command of level {levelAsked} was refused for its level, which was in force");
        Demand(
            levelNow > FeatureLevels.Latest || outcome.Kind == OutcomeKind.NotDone,
            $"a command of the next level was not refused at level {levelNow}, but {outcome}");
    }

    /// <summary>The numbers that were added are those of the committed log.</summary>
    public void DemandTally(int node, ReadView view, ModelStore model)
    {
        var tables = view.Root.Tables;
        var tally = (NextLevelTable)tables[tables.FindAppliedBy(NextLevelTable.CommandKind)];
        Demand(
            (tally.Count, tally.Sum) == (model.Added, model.Sum),
            $"machine {node} counts {tally.Count} numbers of sum {tally.Sum}, not {model.Added} of {model.Sum}");
    }

    /// <summary>Only where the next level is in force can a peer or a log be too new.</summary>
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
