namespace Quorate.Mvcc;

/// <content>Decodes auth commands and auth table rows, which use the same field encodings.</content>
internal partial struct CommandReader
{
    /// <summary>Reads one row of the auth table. Returns null if it is malformed or bytes are left over.</summary>
    public object? ReadAuthRow()
    {
        object? row = (AuthRowType)Byte() switch
        {
            AuthRowType.State => new AuthStateRow(Flag(), (ulong)Int64()),
            AuthRowType.Role => new AuthRole(
                Name(), ReadList(KeyPermission.FixedBytes, static (ref reader) => reader.ReadPermission())),
            AuthRowType.User => ReadUser(),
            AuthRowType.Token => new SimpleToken(ReadTokenHash(), Name(), Int64(), (ulong)Int64()),
            _ => null,
        };
        return Error is null && Remaining == 0 ? row : null;
    }

    private AuthCommand ReadAuth() => (AuthAction)Byte() switch
    {
        AuthAction.Enable => new AuthCommand.Enable(),
        AuthAction.Disable => new AuthCommand.Disable(),
        AuthAction.AddUser => new AuthCommand.AddUser(Name(), Bytes(Length()), Flag()),
        AuthAction.DeleteUser => new AuthCommand.DeleteUser(Name()),
        AuthAction.ChangePassword => new AuthCommand.ChangePassword(Name(), Bytes(Length())),
        AuthAction.GrantRole => new AuthCommand.GrantRole(Name(), Name()),
        AuthAction.RevokeRole => new AuthCommand.RevokeRole(Name(), Name()),
        AuthAction.AddRole => new AuthCommand.AddRole(Name()),
        AuthAction.DeleteRole => new AuthCommand.DeleteRole(Name()),
        AuthAction.GrantPermission => new AuthCommand.GrantPermission(Name(), ReadPermission()),
        AuthAction.RevokePermission => new AuthCommand.RevokePermission(Name(), Bytes(Length()), Bytes(Length())),
        var action => FailAuth(action),
    };

    // Records the error and returns a placeholder command, which the caller discards.
    private AuthCommand.Enable FailAuth(AuthAction action)
    {
        Fail($"unknown auth action {action}");
        return new AuthCommand.Enable();
    }

    private AuthCommand.IssueToken ReadIssueToken() => new(ReadTokenHash(), Name(), Int64(), (ulong)Int64());

    private AuthCommand.RenewTokens ReadRenewTokens() =>
        new(ReadList(TokenUse.Bytes, static (ref reader) => new TokenUse(reader.ReadTokenHash(), reader.Int64())));

    private AuthUser ReadUser()
    {
        var user = new AuthUser(Name(), Bytes(Length()).ToArray(), Flag(), (ulong)Int64(), (ulong)Int64());
        return user with { Roles = user.Roles.Union(ReadList(sizeof(int), static (ref reader) => reader.Name())) };
    }

    private KeyPermission ReadPermission() =>
        new((KeyAccess)UInt32(), Bytes(Length()).ToArray(), Bytes(Length()).ToArray());

    private TokenHash ReadTokenHash() =>
        Bytes(TokenHash.Bytes) is { IsEmpty: false } digest ? TokenHash.Read(digest.Span) : default;

    private bool Flag() => Choice(1, "flag") == 1;

    private string Name() => Text(Length());
}
