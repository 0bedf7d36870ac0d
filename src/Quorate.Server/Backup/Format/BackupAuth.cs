using System.Buffers.Binary;
using System.Text;
using System.Text.Unicode;
using Google.Protobuf;
using Quorate.Mvcc;
using Quorate.Protocol;
using Quorate.Storage;
using SavedPermission = Quorate.Protocol.Permission;

namespace Quorate.Server;

/// <summary>
/// Converts users, roles and the auth state to and from the buckets of etcd's snapshot file; see docs/format/backup.md.
/// Login tokens (etcd's "simple" tokens) are never saved.
/// </summary>
internal static class BackupAuth
{
    public const string State = "auth";
    public const string Roles = "authRoles";
    public const string Users = "authUsers";

    public const string EnabledKey = "authEnabled";
    public const string RevisionKey = "authRevision";

    /// <summary>Converts the auth table to etcd's three auth buckets.</summary>
    public static IEnumerable<BoltBucket> BucketsOf(AuthTable auth) =>
    [
        new(
            State,
            [
                Entry(EnabledKey, [auth.IsEnabled ? (byte)1 : (byte)0]),
                Entry(RevisionKey, BackupSchema.BigEndian((long)auth.Revision)),
            ]),
        new(Roles, auth.Roles.Select(Encode)),
        new(Users, auth.Users.Select(Encode)),
    ];

    /// <summary>Builds the auth table from a backup's enabled flag, auth revision, roles and users.</summary>
    /// <exception cref="InvalidDataException">A value is damaged.</exception>
    /// <exception cref="StateFormatException">A name is invalid, or a limit is exceeded.</exception>
    public static AuthTable Decode(
        ReadOnlySpan<byte> enabled, ReadOnlySpan<byte> revision, IEnumerable<BoltEntry> roles,
        IEnumerable<BoltEntry> users)
    {
        // etcd treats any value other than 1 as "auth disabled". Reject invalid values instead, so that a damaged flag
        // cannot turn auth off.
        if (enabled is not ([] or [0 or 1]) || revision.Length is not (0 or sizeof(ulong)))
        {
            throw new InvalidDataException("its authentication state is damaged");
        }

        var number = Math.Max(1, revision.IsEmpty ? 0 : BinaryPrimitives.ReadUInt64BigEndian(revision));
        return AuthTable.Import(
            enabled is [1], number, roles.Select(DecodeRole), users.Select(entry => DecodeUser(entry, number)));
    }

    private static AuthRole DecodeRole(BoltEntry entry) => new(
        DecodeName(entry.Key.Span),
        [
            .. BackupSchema.Parse(SavedRole.Parser, entry).Permissions.Select(static saved =>
                new KeyPermission((KeyAccess)saved.PermType, saved.Key.ToByteArray(), saved.RangeEnd.ToByteArray())),
        ]);

    // A backup does not record when a user or a password last changed, so use the backup's auth revision for both.
    private static AuthUser DecodeUser(BoltEntry entry, ulong revision)
    {
        var saved = BackupSchema.Parse(SavedUser.Parser, entry);
        var user = new AuthUser(
            DecodeName(entry.Key.Span), saved.Password.Memory, saved.Options is { NoPassword: true }, revision,
            revision);
        return user with { Roles = user.Roles.Union(saved.Roles.Select(static role => DecodeName(role.Span))) };
    }

    private static string DecodeName(ReadOnlySpan<byte> name) => Utf8.IsValid(name)
        ? Encoding.UTF8.GetString(name)
        : throw new InvalidDataException($"the user or role name 0x{Convert.ToHexString(name)} is not valid UTF-8");

    private static BoltEntry Encode(AuthRole role)
    {
        var saved = new SavedRole { Name = ByteString.CopyFromUtf8(role.Name) };
        saved.Permissions.AddRange(role.Permissions.Select(static permission => new SavedPermission
        {
            PermType = (SavedPermission.Types.Type)permission.Access,
            Key = UnsafeByteOperations.UnsafeWrap(permission.Key),
            RangeEnd = UnsafeByteOperations.UnsafeWrap(permission.RangeEnd),
        }));
        return Entry(role.Name, saved.ToByteArray());
    }

    private static BoltEntry Encode(AuthUser user)
    {
        var saved = new SavedUser
        {
            Name = ByteString.CopyFromUtf8(user.Name),
            Password = UnsafeByteOperations.UnsafeWrap(user.PasswordHash),
            Options = new UserAddOptions { NoPassword = user.NoPassword },
        };
        saved.Roles.AddRange(user.Roles.Select(ByteString.CopyFromUtf8));
        return Entry(user.Name, saved.ToByteArray());
    }

    private static BoltEntry Entry(string key, byte[] value) => new(Encoding.UTF8.GetBytes(key), value);
}
