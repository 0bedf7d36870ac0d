using Google.Protobuf;
using Quorate.Protocol;

namespace Quorate.Compat.Tests.Users;

/// <summary>
/// Generates random requests from a small set of users, roles, keys and leases, so that requests often affect each
/// other. Key/value requests are always well-formed, so that their results depend on permissions.
/// </summary>
internal sealed class RandomAuthCalls(Random random)
{
    public const string Root = "root";

    private static readonly string[] Users = [Root, "u1", "u2", "u3", "\u00fc 4"];
    private static readonly string[] Roles = [Root, "r1", "r2", "r3", "r4"];
    private static readonly string[] Keys = ["a", "a\0", "a1", "b", "b1", "c", "d", "e"];
    private static readonly string[] Passwords = ["one", "two", "p\u00e4ss w\u00f6rd", new('x', 72)];

    private static ByteString Nothing => ByteString.Empty;

    public bool Chance(int oneIn) => random.Next(oneIn) == 0;

    public T OneOf<T>(IReadOnlyList<T> items) => items[random.Next(items.Count)];

    public string User() => Chance(40) ? "" : OneOf(Users);

    /// <summary>
    /// Picks a password that is sometimes empty or too long. Root always gets a valid one, so that it can still log in.
    /// </summary>
    public string Password(string user) => user == Root || !Chance(8) ? OneOf(Passwords)
        : Chance(2) ? ""
        : new string('x', 73);

    public IMessage Administration(bool isEnabled) => random.Next(100) switch
    {
        < 25 when !isEnabled => random.Next(3) switch
        {
            0 => AddUser(Root),
            1 => new AuthUserGrantRoleRequest { User = Root, Role = Root },
            _ => new AuthEnableRequest(),
        },
        < 22 => new AuthRoleGrantPermissionRequest
        {
            Name = Role(),
            Perm = new Permission { PermType = (Permission.Types.Type)random.Next(3), Key = Key(), RangeEnd = End() },
        },
        < 36 => new AuthRoleRevokePermissionRequest { Role = Role(), Key = Key(), RangeEnd = End() },
        < 44 => AddUser(User()),
        < 46 => new AuthUserDeleteRequest { Name = User() },
        < 49 when User() is var user => new AuthUserChangePasswordRequest { Name = user, Password = Password(user) },
        < 61 => new AuthUserGrantRoleRequest { User = User(), Role = Chance(8) ? Role() : OneOf(Roles[1..]) },
        < 67 => new AuthUserRevokeRoleRequest { Name = User(), Role = Role() },
        < 74 => new AuthRoleAddRequest { Name = Role() },
        < 77 => new AuthRoleDeleteRequest { Role = Role() },
        < 84 => new AuthUserGetRequest { Name = User() },
        < 93 => new AuthRoleGetRequest { Role = Role() },
        < 95 => new AuthUserListRequest(),
        < 97 => new AuthRoleListRequest(),
        < 99 => new AuthEnableRequest(),
        _ => new AuthDisableRequest(),
    };

    public IMessage Data(long revision) => random.Next(100) switch
    {
        < 20 => Put(Key()),
        < 35 => Range(),
        < 42 => Delete(),
        < 67 => Txn(depth: 0, Chance(3) ? null : new Queue<string>(Keys.OrderBy(_ => random.Next()))),
        < 74 => new LeaseGrantRequest { ID = Lease(), TTL = 36_000 },
        < 78 => new LeaseRevokeRequest { ID = Lease() },
        < 82 => new LeaseKeepAliveRequest { ID = Lease() },
        < 87 => new LeaseTimeToLiveRequest { ID = Lease(), Keys = !Chance(3) },
        < 89 => new LeaseLeasesRequest(),
        < 90 => new CompactionRequest { Revision = revision },
        _ => new WatchRequest { CreateRequest = new WatchCreateRequest { Key = Key(out var end), RangeEnd = end } },
    };

    private AuthUserAddRequest AddUser(string user) => new()
    {
        Name = user,
        Password = Password(user),
        Options = Chance(2) ? null : new UserAddOptions { NoPassword = user != Root && Chance(6) },
    };

    private string Role() => Chance(40) ? "" : OneOf(Roles);

    private long Lease() => random.Next(1, 4);

    private ByteString Key() => ByteString.CopyFromUtf8(OneOf(Keys));

    // Never generates a range that ends at or before its start, because the servers authorize such empty ranges
    // differently: Quorate requires permission for the start key, and etcd one permission that spans both ends.
    private ByteString Key(out ByteString end)
    {
        (var key, end) = (Key(), End());
        if (end.Span is not ([] or [0]) && key.Span.SequenceCompareTo(end.Span) >= 0)
        {
            (key, end) = (end, key == end ? Nothing : key);
        }

        return key;
    }

    private ByteString End() => random.Next(5) switch
    {
        < 2 => Nothing,
        2 => ByteString.CopyFrom(0),
        _ => Key(),
    };

    private PutRequest Put(ByteString key) =>
        new() { Key = key, Value = Key(), Lease = Chance(3) ? Lease() : 0, PrevKv = Chance(3) };

    private RangeRequest Range() => new() { Key = Key(out var end), RangeEnd = end, Serializable = Chance(3) };

    private DeleteRangeRequest Delete() => new() { Key = Key(out var end), RangeEnd = end, PrevKv = Chance(2) };

    // A transaction must not write a key twice, so it never mixes puts and deletes. Each put takes a different key from
    // the queue; if the queue is null, deletes are generated instead.
    private TxnRequest Txn(int depth, Queue<string>? keys) => new()
    {
        Compare = { UpTo(1, () => new Compare { Key = Key(out var end), RangeEnd = Chance(3) ? end : Nothing }) },
        Success = { UpTo(2, () => Operation(depth, keys)) },
        Failure = { UpTo(1, () => Operation(depth, keys)) },
    };

    private RequestOp Operation(int depth, Queue<string>? keys) => random.Next(10) switch
    {
        < 3 when depth < 2 => new RequestOp { RequestTxn = Txn(depth + 1, keys) },
        < 8 when keys is null => new RequestOp { RequestDeleteRange = Delete() },
        < 8 when keys.TryDequeue(out var key) => new RequestOp { RequestPut = Put(ByteString.CopyFromUtf8(key)) },
        _ => new RequestOp { RequestRange = Range() },
    };

    private T[] UpTo<T>(int most, Func<T> create) =>
        [.. Enumerable.Range(0, random.Next(most + 1)).Select(_ => create())];
}
