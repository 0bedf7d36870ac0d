using static Quorate.Mvcc.Tests.StoreDriver;

namespace Quorate.Mvcc.Tests;

/// <summary>
/// Compares the enforcement of prefix limits with a model. The model applies each write to a store without limits, and
/// undoes the write if it made a prefix's key count or size grow beyond the limit.
/// </summary>
public sealed class LimitModelTests
{
    private static readonly string[] Prefixes = ["", "a", "aa", "ab", "/", "/registry/pods/", "p", "\u00ff", "a\u00ff"];

    [Fact]
    public void Limits_and_usage_match_the_model_through_restarts_and_retries()
    {
        var seen = new List<string>();
        for (var seed = 1; seed <= 25; seed++)
        {
            using var run = new Run(seed, seen);
            for (var step = 1UL; step <= 250; step++)
            {
                run.Step(step);
            }
        }

        var cases = from kind in new[] { nameof(PutCommand), nameof(TxnCommand), nameof(CommitCommand) }
                    from outcome in new[] { "keys", "bytes", "passed" }
                    select $"{kind} {outcome}";
        Assert.All(cases, name => Assert.InRange(seen.Count(name.Equals), 20, int.MaxValue));
    }

    private static PrefixUsage Measure(StateMachine state, string prefix)
    {
        using var view = state.OpenView();
        var kvs = view.Range(new RangeQuery(Bytes("\0"), KeyRange.FromKey)).Kvs
            .Where(kv => kv.Key.Span.StartsWith(Bytes(prefix).Span)).ToList();
        return new PrefixUsage(kvs.Sum(kv => kv.Key.Length + kv.Value.Length), kvs.Count);
    }

    private static (string Prefix, bool IsKeys, long Max)? LimitOf(ApplyResult result) =>
        result.Exceeded is { } limit ? (TwinStore.Text(limit.Prefix), limit.IsKeys, limit.Max) : null;

    private sealed class Run : IDisposable
    {
        private readonly SortedDictionary<string, PrefixUsage> _limits = new(StringComparer.Ordinal);
        private readonly StoreDriver _follower = new();
        private readonly List<string> _seen;
        private readonly Random _random;
        private readonly CommandMaker _maker;
        private StateMachineOptions _options = Checkpoints.Options(new MemoryRecordStore());
        private StoreDriver _store;
        private StoreDriver _model = TransactionStore.NewStore();
        private (CommandHead Head, Command Write, ApplyResult Result)? _rejected;

        public Run(int seed, List<string> seen)
        {
            (_random, _seen, _store) = (new Random(seed), seen, new StoreDriver(_options));
            var program = new byte[1 << 16];
            _random.NextBytes(program);
            _maker = new CommandMaker(program);
            Apply(default, new FeatureLevelCommand(FeatureLevels.Latest));
        }

        public void Step(ulong step)
        {
            switch (_random.Next(30))
            {
                case < 3:
                    ChangePolicy();
                    break;
                case 3:
                    Restart();
                    break;
                case 4 or 5 when _rejected is var (head, write, first):
                    var again = Apply(head, write);
                    Assert.Equal((true, first.Error, LimitOf(first)), (again.IsReplayed, again.Error, LimitOf(again)));
                    break;
                default:
                    Write(step, NextWrite());
                    break;
            }

            Assert.Equal(_limits.Keys.Select(key => Measure(_model.State, key)), _store.State.Board.Current.Usage);
            Assert.Equal(Measure(_model.State, ""), Measure(_store.State, ""));
            Assert.Equal(_model.State.CurrentRevision, _store.State.CurrentRevision);
            if (step % 10 == 0)
            {
                _follower.Flush();
                _store.CompactFully();
                Assert.Equal(SnapshotOf(_follower.State), SnapshotOf(_store.State));
            }
        }

        public void Dispose()
        {
            _store.Dispose();
            _model.Dispose();
            _follower.Dispose();
        }

        private Command NextWrite() => _random.Next(20) switch
        {
            0 => new LeaseGrantCommand(7, 60),
            1 => new LeaseRevokeCommand(7),
            < 6 => new CommitCommand
            {
                Removes = Some(1, () => new KeySpan(Key(), _maker.RangeEnd())),
                Puts = Some(4, () => new PutCommand(Key(), new byte[8 * _random.Next(4)])),
                Adjusts = Some(1, () => new Adjustment(Key(), 1)),
            },
            < 10 => new TxnCommand([], Some<TxnOperation>(6, () => _random.Next(6) switch
            {
                0 => new TxnOperation.DeleteRange(new DeleteRangeCommand(Key(), _maker.RangeEnd())),
                1 => new TxnOperation.Put(new PutCommand(Key(), default, IgnoreValue: true)),
                _ => new TxnOperation.Put(new PutCommand(Key(), new byte[_random.Next(40)])),
            }), []),
            _ => _maker.Command(_store.State.CurrentRevision.Value),
        };

        private ReadOnlyMemory<byte> Key() => Bytes(_maker.Key());

        private T[] Some<T>(int max, Func<T> make) =>
            [.. Enumerable.Range(0, _random.Next(max + 1)).Select(_ => make())];

        private void Write(ulong step, Command write)
        {
            var before = Load(SnapshotOf(_model.State));
            var error = _model.Apply(write).Error;
            (string Prefix, bool IsKeys, long Max)? limit = null;
            foreach (var (prefix, max) in _limits)
            {
                var (was, now) = (Measure(before, prefix), Measure(_model.State, prefix));
                limit = max.Keys > 0 && now.Keys > Math.Max(was.Keys, max.Keys) ? (prefix, true, max.Keys)
                    : max.Bytes > 0 && now.Bytes > Math.Max(was.Bytes, max.Bytes) ? (prefix, false, max.Bytes)
                    : limit;
            }

            var head = _random.Next(3) switch
            {
                0 when write is PutCommand or TxnCommand => WriteSlotsTests.Id(slot: step, sequence: 1),
                1 => new CommandHead(Session: 1, Request: step),
                _ => default,
            };
            var result = Apply(head, write);

            Assert.Equal((limit is null ? error : ApplyError.LimitExceeded, limit), (result.Error, LimitOf(result)));
            _seen.Add($"{write.GetType().Name} {(limit is null ? "passed" : limit.Value.IsKeys ? "keys" : "bytes")}");
            (limit is null ? before : _model.State).Dispose();
            if (limit is not null)
            {
                _model = new StoreDriver(before);
                _rejected = head.Session == 0 ? _rejected : (head, write, result);
            }
        }

        // Sets a random prefix's limits slightly above or below its current usage, or removes them.
        private void ChangePolicy()
        {
            var prefix = Prefixes[_random.Next(Prefixes.Length)];
            var used = Measure(_model.State, prefix);
            var max = new PrefixUsage(
                _random.Next(2) * Math.Max(1, used.Bytes + _random.Next(-40, 120)),
                _random.Next(2) * Math.Max(1, used.Keys + _random.Next(-2, 4)));
            _limits[prefix] = max;
            if (max == default)
            {
                _limits.Remove(prefix);
            }

            Apply(default, PolicyCommand.ForPrefix(Bytes(prefix), maxBytes: max.Bytes, maxKeys: max.Keys));
        }

        // The store restarts from its own checkpoint, or from a snapshot that it has received.
        private void Restart()
        {
            var root = Checkpoints.Take(_store.State);
            if (_random.Next(2) == 0)
            {
                _options = Checkpoints.Options(new MemoryRecordStore());
                root = Checkpoints.Import(SnapshotOf(_store.State), _options);
            }

            using var old = _store;
            _store = new StoreDriver(Checkpoints.Load(root, _options));
        }

        // Applies a command to the store. Also previews the command in a TailView, which copies only some of the
        // store's keys, and checks that the preview reaches the same revision as the store.
        private ApplyResult Apply(CommandHead head, Command command)
        {
            var payload = CommandCodec.ToBytes(command, head);
            var next = new AppliedId(1, _store.State.Applied.Index + 1);
            using var view = _store.State.OpenView();
            using var tail = TailView.TryOpen(view, [new(next, CommittedKind.Command, payload, WantsResult: false)]);
            _follower.Gather(CommittedKind.Command, payload, wantsResult: false);
            var result = _store.Apply(head, command);
            Assert.Equal(_store.State.CurrentRevision, tail!.Revision);
            return result;
        }
    }
}
