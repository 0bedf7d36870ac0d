using System.Buffers.Binary;
using System.Collections.Immutable;

namespace Quorate.Mvcc;

/// <summary>The SHA-256 of a simple token's secret. The secret itself is never stored.</summary>
internal readonly record struct TokenHash(UInt128 High, UInt128 Low)
{
    public const int Bytes = 32;

    /// <summary>Reads a digest of <see cref="Bytes"/> bytes.</summary>
    public static TokenHash Read(ReadOnlySpan<byte> digest) => new(
        BinaryPrimitives.ReadUInt128BigEndian(digest), BinaryPrimitives.ReadUInt128BigEndian(digest[(Bytes / 2)..]));

    public void Write(Span<byte> target)
    {
        BinaryPrimitives.WriteUInt128BigEndian(target, High);
        BinaryPrimitives.WriteUInt128BigEndian(target[(Bytes / 2)..], Low);
    }
}

/// <summary>A login token of the kind that <c>--auth-token simple</c> issues, as opposed to a JWT.</summary>
/// <param name="Hash">Identifies it.</param>
/// <param name="User">The user who logged in.</param>
/// <param name="IssuedAt">The login or the last replicated use, in Unix seconds by the proposer's clock.</param>
/// <param name="Index">The log index of the entry that issued it.</param>
internal sealed record SimpleToken(TokenHash Hash, string User, long IssuedAt, ulong Index);

/// <summary>The last use of a token at a member, in Unix seconds.</summary>
internal readonly record struct TokenUse(TokenHash Hash, long UsedAt)
{
    public const int Bytes = TokenHash.Bytes + sizeof(long);
}

/// <summary>The replicated simple tokens. Immutable.</summary>
/// <remarks>
/// Expiry does not remove a token from this set, because each node checks expiry by its own clock. An expired token
/// stays until it is evicted.
/// </remarks>
internal sealed class SimpleTokens
{
    public static readonly SimpleTokens Empty = new(
        ImmutableSortedDictionary.Create<TokenHash, SimpleToken>(Comparer<TokenHash>.Create(
            static (one, other) => (one.High, one.Low).CompareTo((other.High, other.Low)))),
        SortedBy(static (one, other) => one.Index.CompareTo(other.Index)),
        SortedBy(static (one, other) =>
        {
            var order = string.CompareOrdinal(one.User, other.User);
            return order != 0 ? order : one.Index.CompareTo(other.Index);
        }));

    private readonly ImmutableSortedDictionary<TokenHash, SimpleToken> _byHash;
    private readonly ImmutableSortedSet<SimpleToken> _byIndex;
    private readonly ImmutableSortedSet<SimpleToken> _byUser;

    private SimpleTokens(
        ImmutableSortedDictionary<TokenHash, SimpleToken> byHash,
        ImmutableSortedSet<SimpleToken> byIndex,
        ImmutableSortedSet<SimpleToken> byUser)
    {
        _byHash = byHash;
        _byIndex = byIndex;
        _byUser = byUser;
    }

    /// <summary>All tokens, oldest first.</summary>
    public IReadOnlyList<SimpleToken> All => _byIndex;

    /// <summary>The token with this hash, or null. O(log n), and it does not allocate.</summary>
    public SimpleToken? Find(TokenHash hash) => _byHash.TryGetValue(hash, out var token) ? token : null;

    /// <summary>Adds a token. If a limit on the number of tokens is reached, evicts the oldest token.</summary>
    public SimpleTokens With(SimpleToken token)
    {
        var (first, count) = RangeOf(token.User);
        var kept = this;
        if (count >= AuthLimits.TokensPerUserMax)
        {
            kept = Without([_byUser[first]]);
        }
        else if (_byIndex.Count >= AuthLimits.TokensMax)
        {
            kept = Without([_byIndex[0]]);
        }

        return new(kept._byHash.Add(token.Hash, token), kept._byIndex.Add(token), kept._byUser.Add(token));
    }

    /// <summary>Records a use of a token, unless the token is unknown or a later use is already recorded.</summary>
    public SimpleTokens Renew(TokenUse use) => Find(use.Hash) is { } token && token.IssuedAt < use.UsedAt
        ? Without([token]).With(token with { IssuedAt = use.UsedAt })
        : this;

    public SimpleTokens WithoutUser(string user)
    {
        var (first, count) = RangeOf(user);
        return Without([.. Enumerable.Range(first, count).Select(at => _byUser[at])]);
    }

    private static ImmutableSortedSet<SimpleToken> SortedBy(Comparison<SimpleToken> order) =>
        ImmutableSortedSet.Create<SimpleToken>(Comparer<SimpleToken>.Create(order));

    private SimpleTokens Without(SimpleToken[] tokens) => new(
        _byHash.RemoveRange(tokens.Select(static token => token.Hash)),
        _byIndex.Except(tokens),
        _byUser.Except(tokens));

    // Finds the range of a user's tokens in _byUser, which is sorted by user and log index. It searches for two dummy
    // tokens with the lowest and highest possible index. Neither exists, so their insertion points bound the range.
    private (int First, int Count) RangeOf(string user)
    {
        var first = ~_byUser.IndexOf(new SimpleToken(default, user, 0, Index: 0));
        return (first, ~_byUser.IndexOf(new SimpleToken(default, user, 0, ulong.MaxValue)) - first);
    }
}
