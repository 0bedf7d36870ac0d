using Quorate.Mvcc;

namespace Quorate.Server;

/// <summary>
/// The permission that an operation requires while auth is enabled. Each service method specifies one.
/// </summary>
internal readonly struct Privilege
{
    private readonly Kind _kind;
    private readonly KeySpan _keys;
    private readonly object? _subject;

    private Privilege(Kind kind, KeySpan keys = default, object? subject = null) =>
        (_kind, _keys, _subject) = (kind, keys, subject);

    private enum Kind
    {
        Root,
        User,
        Read,
        ReadAll,
        Run,
        SeeUser,
        SeeRole,
    }

    /// <summary>The root role. This is also the default value.</summary>
    public static Privilege Root => new(Kind.Root);

    /// <summary>The privilege that every authenticated user has.</summary>
    public static Privilege AnyUser => new(Kind.User);

    /// <summary>Whether only the root role has this privilege.</summary>
    public bool NeedsRoot => _kind == Kind.Root;

    /// <summary>
    /// Whether this is the privilege to run a command, the only kind whose check may need to read the store.
    /// </summary>
    public bool IsForCommand => _kind == Kind.Run;

    /// <summary>The keys that the privilege covers, for the error message when it is denied.</summary>
    public IEnumerable<KeyNeed> Keys => _kind switch
    {
        Kind.Read => [KeyNeed.Read(_keys)],
        Kind.ReadAll => ((IReadOnlyList<KeySpan>)_subject!).Select(KeyNeed.Read),
        Kind.Run => KeyNeed.Of((Command)_subject!),
        _ => [],
    };

    /// <summary>The first key or range that this privilege covers; empty if there is none. Does not allocate.</summary>
    public KeySpan FirstKeys => _subject switch
    {
        Command command => FirstKeysOf(command),
        IReadOnlyList<KeySpan> and [var first, ..] => first,
        _ => _keys,
    };

    /// <summary>The privilege to read a key or a range.</summary>
    public static Privilege Read(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> rangeEnd = default) =>
        new(Kind.Read, new KeySpan(key, rangeEnd));

    /// <summary>The privilege to read the range of a query.</summary>
    public static Privilege Read(in RangeQuery query) => Read(query.Key, query.RangeEnd);

    /// <summary>The privilege to read several ranges.</summary>
    public static Privilege Read(IReadOnlyList<KeySpan> spans) => new(Kind.ReadAll, subject: spans);

    /// <summary>The privilege to run a command. The state machine checks it again when applying the command.</summary>
    public static Privilege Run(Command command) => new(Kind.Run, subject: command);

    /// <summary>The privilege to view a user, which that user and the root role have.</summary>
    public static Privilege SeeUser(string name) => new(Kind.SeeUser, subject: name);

    /// <summary>The privilege to view a role, which its users and the root role have.</summary>
    public static Privilege SeeRole(string name) => new(Kind.SeeRole, subject: name);

    /// <summary>Whether <see cref="IsHeldBy"/> must read the store to decide for this user.</summary>
    public bool NeedsView(UserPermissions user) =>
        _subject is Command command && CommandPolicy.NeedsView(user, command);

    /// <summary>Whether a user has this privilege.</summary>
    public bool IsHeldBy(AuthUser account, UserPermissions user, ReadView? view) => _kind switch
    {
        Kind.User => true,
        Kind.Read => user.CanRead(_keys.Key.Span, _keys.RangeEnd.Span),
        Kind.ReadAll => CanReadAll(user, (IReadOnlyList<KeySpan>)_subject!),
        Kind.Run => CommandPolicy.Allows(user, (Command)_subject!, view),
        Kind.SeeUser => user.IsRoot || account.Name == (string)_subject!,
        Kind.SeeRole => user.IsRoot || account.Roles.Contains((string)_subject!),
        _ => user.IsRoot,
    };

    /// <summary>The first key or range of a command, or of an operation in a transaction.</summary>
    public static KeySpan FirstKeysOf(object part) => part switch
    {
        PutCommand put => new(put.Key),
        DeleteRangeCommand delete => new(delete.Key, delete.RangeEnd),
        TxnCommand { Success: [var first, ..] } => FirstKeysOf(first),
        TxnCommand { Failure: [var first, ..] } => FirstKeysOf(first),
        TxnCommand { Compares: [var first, ..] } => new(first.Key, first.RangeEnd),
        TxnOperation.Put put => FirstKeysOf(put.Command),
        TxnOperation.DeleteRange delete => FirstKeysOf(delete.Command),
        TxnOperation.Txn nested => FirstKeysOf(nested.Command),
        TxnOperation.Range range => new(range.Query.Key, range.Query.RangeEnd),
        CommitCommand { Puts: [var first, ..] } => new(first.Key),
        CommitCommand { Removes: [var first, ..] } => first,
        CommitCommand { Adjusts: [var first, ..] } => new(first.Key),
        CommitCommand { Reads: [var first, ..] } => first,
        ClaimCommand { Spans: [var first, ..] } => first,
        _ => default,
    };

    private static bool CanReadAll(UserPermissions user, IReadOnlyList<KeySpan> spans) =>
        spans.All(span => user.CanRead(span.Key.Span, span.RangeEnd.Span));
}
