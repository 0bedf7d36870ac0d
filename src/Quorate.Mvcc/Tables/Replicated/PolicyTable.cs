using System.Collections.Immutable;
using System.Text;

namespace Quorate.Mvcc;

/// <summary>The history retention and limits of the keys under a prefix. For each setting, 0 means unset.</summary>
internal sealed record PrefixPolicy(byte[] Prefix, long KeepHistorySeconds = 0, long MaxBytes = 0, long MaxKeys = 0)
{
    public bool HasLimit => MaxBytes > 0 || MaxKeys > 0;
}

/// <summary>The limits of a user, which each member enforces separately. For each limit, 0 means unset.</summary>
internal sealed record UserPolicy(string User, long MaxRequestsPerSecond = 0, long MaxWatchers = 0, long MaxLeases = 0);

/// <summary>The policies of prefixes and users. Every policy has at least one setting.</summary>
internal sealed class PolicyTable : ReplicatedTable
{
    public const uint FirstLevel = 8;

    // These limits decide whether a committed command succeeds, so they are part of the replicated format.
    public const int PrefixesMax = 1024;
    public const int UsersMax = 1024;
    public const int NameBytesMax = AuthLimits.NameBytesMax;

    public static readonly PolicyTable Empty = new([], []);

    private readonly int[] _parents;

    private PolicyTable(ImmutableArray<PrefixPolicy> prefixes, ImmutableArray<UserPolicy> users)
    {
        Prefixes = prefixes;
        Users = users;
        _parents = new int[prefixes.Length];
        for (var at = 0; at < prefixes.Length; at++)
        {
            _parents[at] = Ascend(at - 1, prefixes[at].Prefix);
            HasLimits |= prefixes[at].HasLimit;
        }
    }

    /// <summary>Whether any prefix has a limit.</summary>
    public bool HasLimits { get; }

    /// <summary>The policies of prefixes, in key order.</summary>
    public ImmutableArray<PrefixPolicy> Prefixes { get; }

    /// <summary>The policies of users, in ordinal order of their names.</summary>
    public ImmutableArray<UserPolicy> Users { get; }

    /// <inheritdoc/>
    internal override string Name => "policies";

    /// <inheritdoc/>
    internal override uint Level => FirstLevel;

    /// <inheritdoc/>
    internal override int Rows => Prefixes.Length + Users.Length;

    public UserPolicy? FindUser(string user)
    {
        var at = SearchUser(user);
        return at >= 0 ? Users[at] : null;
    }

    /// <summary>
    /// Returns the index of the policy with exactly this prefix or, if there is none, the bitwise complement of the
    /// insertion index.
    /// </summary>
    public int SearchPrefix(ReadOnlySpan<byte> prefix)
    {
        var low = 0;
        var high = Prefixes.Length;
        while (low < high)
        {
            var middle = (low + high) >> 1;
            var order = prefix.SequenceCompareTo(Prefixes[middle].Prefix);
            if (order == 0)
            {
                return middle;
            }

            if (order > 0)
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        return ~low;
    }

    /// <summary>The index of the policy with the longest prefix that matches a key, or -1.</summary>
    public int Innermost(ReadOnlySpan<byte> key)
    {
        // If no prefix equals the key, start at the prefix P that sorts just before the key. Any prefix that matches
        // the key is either P itself or a prefix of P.
        var at = SearchPrefix(key);
        return at >= 0 ? at : Ascend(~at - 1, key);
    }

    /// <summary>The index of the nearest policy whose prefix encloses that of the given policy, or -1.</summary>
    public int Parent(int at) => _parents[at];

    /// <summary>The index of the given policy or the nearest enclosing one that has a limit, or -1.</summary>
    public int NearestLimited(int at)
    {
        while (at >= 0 && !Prefixes[at].HasLimit)
        {
            at = Parent(at);
        }

        return at;
    }

    /// <summary>The longest retention of the given policy and those that enclose it, in seconds.</summary>
    public long RetentionAt(int at)
    {
        var seconds = 0L;
        for (; at >= 0; at = Parent(at))
        {
            seconds = Math.Max(seconds, Prefixes[at].KeepHistorySeconds);
        }

        return seconds;
    }

    /// <summary>The keys at which the prefixes of the selected policies begin and end.</summary>
    public IEnumerable<byte[]> BoundsOf(Func<PrefixPolicy, bool> selects) => Prefixes.Where(selects)
        .SelectMany(static policy => (byte[][])[policy.Prefix, KeyRange.PrefixEnd(policy.Prefix)]);

    /// <summary>
    /// Returns a table with the given change, which must be valid. Returns null if there would be too many policies.
    /// </summary>
    public PolicyTable? With(PolicyCommand change)
    {
        var table = change.IsForUser ? WithUser(change) : WithPrefix(change);
        return table.Prefixes.Length <= PrefixesMax && table.Users.Length <= UsersMax ? table : null;
    }

    /// <inheritdoc/>
    internal override bool Applies(byte kind) => kind == CommandFormat.Policy;

    /// <inheritdoc/>
    internal override int RowLength(int row) => CommandOf(row).Length;

    /// <inheritdoc/>
    internal override void WriteRow(int row, Span<byte> target) => CommandOf(row).Write(target);

    /// <inheritdoc/>
    internal override ReplicatedTable WithRow(ReadOnlySpan<byte> row, in StateLimits limits)
    {
        var policy = new CommandReader(row.ToArray()).ReadWhole(CommandFormat.Policy) as PolicyCommand;
        Require(policy is { Settings: [not null, not null, not null] }, "has a whole policy in each row");
        var table = With(policy!);
        Require(table?.Rows == Rows + 1, "has a bounded number of distinct policies, each with a setting");
        var last = table!.CommandOf(Rows);
        Require(
            last.IsForUser == policy!.IsForUser && last.Name.Span.SequenceEqual(policy.Name.Span),
            "has its prefixes and then its users in ascending order");
        return table;
    }

    // `at` is the result of a binary search: the policy's index, or the complement of where to insert it. An empty
    // policy is removed instead of stored.
    private static ImmutableArray<T> Store<T>(ImmutableArray<T> policies, int at, T policy, bool isEmpty)
    {
        if (at >= 0)
        {
            return isEmpty ? policies.RemoveAt(at) : policies.SetItem(at, policy);
        }

        return isEmpty ? policies : policies.Insert(~at, policy);
    }

    private PolicyTable WithPrefix(PolicyCommand change)
    {
        var at = SearchPrefix(change.Name.Span);
        var (prefix, seconds, bytes, keys) = at >= 0 ? Prefixes[at] : new PrefixPolicy(change.Name.ToArray());
        var policy = new PrefixPolicy(
            prefix, change.KeepHistorySeconds ?? seconds, change.MaxBytes ?? bytes, change.MaxKeys ?? keys);
        return new PolicyTable(Store(Prefixes, at, policy, isEmpty: policy is (_, 0, 0, 0)), Users);
    }

    private PolicyTable WithUser(PolicyCommand change)
    {
        var user = Encoding.UTF8.GetString(change.Name.Span);
        var at = SearchUser(user);
        var (_, rate, watchers, leases) = at >= 0 ? Users[at] : new UserPolicy(user);
        var policy = new UserPolicy(
            user, change.MaxRequestsPerSecond ?? rate, change.MaxWatchers ?? watchers, change.MaxLeases ?? leases);
        return new PolicyTable(Prefixes, Store(Users, at, policy, isEmpty: policy is (_, 0, 0, 0)));
    }

    private PolicyCommand CommandOf(int row)
    {
        if (row < Prefixes.Length)
        {
            var (prefix, seconds, bytes, keys) = Prefixes[row];
            return PolicyCommand.ForPrefix(prefix, seconds, bytes, keys);
        }

        var (user, rate, watchers, leases) = Users[row - Prefixes.Length];
        return PolicyCommand.ForUser(user, rate, watchers, leases);
    }

    private int Ascend(int at, ReadOnlySpan<byte> key)
    {
        while (at >= 0 && !key.StartsWith(Prefixes[at].Prefix))
        {
            at = _parents[at];
        }

        return at;
    }

    private int SearchUser(string user) => Users.AsSpan().BinarySearch(new UserName(user));

    private readonly struct UserName(string user) : IComparable<UserPolicy>
    {
        public int CompareTo(UserPolicy? other) => string.CompareOrdinal(user, other!.User);
    }
}
