using Quorate.Raft;

namespace Quorate.Storage.Tests;

/// <summary>
/// Runs random writes and crashes on a WAL that two or three Raft groups share. Each group's log is compared with a
/// model that applies the group's writes one at a time.
/// </summary>
public sealed class SharedLogRandomTests
{
    [Fact]
    public void Each_Raft_group_recovers_all_acknowledged_writes_and_at_most_one_more_WAL_frame()
    {
        for (var seed = 1; seed <= 15; seed++)
        {
            new Life(seed).Run(steps: 60);
        }
    }

    private sealed class Life(int seed)
    {
        private readonly Random _random = new(seed);
        private readonly SharedLog _log = new(groups: 2 + (seed % 2));
        private readonly Dictionary<GroupId, LogIndex> _trimmed = [];
        private ulong _term = 1;

        public void Run(int steps)
        {
            for (var step = 0; step < steps; step++)
            {
                switch (_random.Next(10))
                {
                    case < 5:
                        HandOver();
                        _log.Write();
                        break;
                    case 5:
                        Trim(AnyGroup());
                        break;
                    case 6:
                        _log.Seal();
                        break;
                    case 7:
                        _log.Disk.Kill();
                        _log.ReopenAndCheck();
                        break;
                    default:
                        CrashWhileWriting();
                        break;
                }
            }
        }

        private LogIndex TrimmedOf(GroupId group) => _trimmed.GetValueOrDefault(group);

        private GroupId AnyGroup() => _log.Groups[_random.Next(_log.Groups.Count)];

        // Adds one to four writes to the WAL, each for a random Raft group. Writes of the same group are merged.
        private void HandOver()
        {
            for (var count = _random.Next(1, 5); count > 0; count--)
            {
                var group = AnyGroup();
                var hardState = _log.HandedOver[group].HardState;
                var isNewTerm = _random.Next(4) == 0;
                _term += isNewTerm ? (ulong)_random.Next(1, 3) : 0;
                var term = isNewTerm || hardState.Term.Value == 0 ? _term : hardState.Term.Value;
                _log.Begin(group, term, term == hardState.Term.Value ? hardState.Vote.Value : (ulong)_random.Next(3));
                if (_random.Next(12) == 0)
                {
                    Install(group);
                }

                AddEntries(group, term);
            }
        }

        // Installs a random snapshot. It ends either beyond the end of the log, or at an existing entry, in which case
        // the later entries are kept.
        private void Install(GroupId group)
        {
            var model = _log.HandedOver[group];
            var kept = model.Entries.Where(entry => entry.Id.Index > TrimmedOf(group)).ToList();
            var isHeld = kept.Count > 0 && _random.Next(2) == 0;
            var last = isHeld
                ? kept[_random.Next(kept.Count)].Id
                : WalHarness.Id(
                    model.Last.Index.Value + (ulong)_random.Next(1, 5), Math.Max(1, model.Last.Term.Value));
            _log.Install(group, WalHarness.Snapshot(last.Index.Value, last.Term.Value), keepSuffix: isHeld);
        }

        private void AddEntries(GroupId group, ulong term)
        {
            var model = _log.HandedOver[group];
            var backMax = model.Last.Index - LogIndex.Max(model.Before.Index, TrimmedOf(group));
            var back = _random.Next(5) == 0 ? _random.NextInt64(Math.Min((long)backMax, 4) + 1) : 0;
            var index = model.Last.Index.Value - (ulong)back;
            for (var count = _random.Next(4); count > 0; count--)
            {
                _log.Add(group, ++index, term, _random.Next(20) == 0 ? 5000 : _random.Next(500));
            }
        }

        private void Trim(GroupId group)
        {
            var model = _log.Models[group];
            var upTo = new LogIndex(model.Before.Index.Value + (ulong)_random.Next(model.Entries.Count + 1));
            _trimmed[group] = LogIndex.Max(upTo, TrimmedOf(group));
            _log.Wal.OpenGroup(group).TrimPrefix(upTo);
            for (var pumps = _random.Next(8); pumps > 0; pumps--)
            {
                _log.Wal.PumpBackground();
            }
        }

        private void CrashWhileWriting()
        {
            HandOver();
            var write = _log.Frame();
            write.File.Write(write.Offset, write.Buffers);
            _log.Disk.Crash(Tear);
            _log.ReopenAfterCrash($"seed {seed}");
        }

        // Keep none, all or a prefix of the write. The remaining bytes keep their old content.
        private byte[]? Tear(UnsyncedWrite write) => _random.Next(3) switch
        {
            0 => null,
            1 => write.Bytes,
            _ => write.Bytes[.._random.Next(write.Bytes.Length + 1)],
        };
    }
}
