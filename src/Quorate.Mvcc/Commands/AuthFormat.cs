namespace Quorate.Mvcc;

/// <summary>The first byte in the body of an auth command; see docs/format/commands.md.</summary>
internal enum AuthAction : byte
{
    Enable = 1,
    Disable = 2,
    AddUser = 3,
    DeleteUser = 4,
    ChangePassword = 5,
    GrantRole = 6,
    RevokeRole = 7,
    AddRole = 8,
    DeleteRole = 9,
    GrantPermission = 10,
    RevokePermission = 11,
}

/// <summary>The first byte of a row of the auth table; see docs/format/state.md.</summary>
internal enum AuthRowType : byte
{
    State = 1,
    Role = 2,
    User = 3,
    Token = 4,
}

/// <summary>The first row of the auth table.</summary>
internal sealed record AuthStateRow(bool IsEnabled, ulong Revision);
