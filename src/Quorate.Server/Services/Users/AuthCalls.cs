using System.Text;
using Quorate.Mvcc;
using Quorate.Node;

namespace Quorate.Server.Services;

/// <summary>Users, roles and logins. Reads are linearizable, and only password hashes reach the log.</summary>
/// <param name="member">Supplies the latest users and roles.</param>
/// <param name="kv">Reads and writes the replicated state.</param>
/// <param name="passwords">Hashes and checks passwords.</param>
/// <param name="jwt">Issues JWTs; null if this member issues simple tokens.</param>
/// <param name="time">The clock.</param>
internal sealed class AuthCalls(
    IHostedMember member, KvCalls kv, PasswordChecker passwords, JwtTokens? jwt, TimeProvider time)
{
    // The highest bcrypt cost allowed in a password hash that a client supplies, unless the configured cost is higher.
    // Checking such a hash takes seconds, and anyone can trigger a check by trying to log in.
    private const int ImportedCostMax = 16;

    private static readonly KeyPermission Everything = new(KeyAccess.ReadWrite, [], [0]);

    /// <summary>Whether auth is enabled, and the auth revision. Anyone may know both.</summary>
    public async ValueTask<Outcome<(bool IsEnabled, ulong Revision)>> StatusAsync(CallOptions options) =>
        (await ReadAsync(Privilege.Root, options with { Caller = Caller.Node })).TryGet(out var table, out var failure)
            ? (table.IsEnabled, table.Revision)
            : failure;

    /// <summary>The names of all users.</summary>
    public async ValueTask<Outcome<string[]>> ListUsersAsync(CallOptions options) =>
        (await ReadAsync(Privilege.Root, options)).TryGet(out var table, out var failure)
            ? NamesOf(table.Users)
            : failure;

    /// <summary>The names of all roles.</summary>
    public async ValueTask<Outcome<string[]>> ListRolesAsync(CallOptions options) =>
        (await ReadAsync(Privilege.Root, options)).TryGet(out var table, out var failure)
            ? NamesOf(table.Roles)
            : failure;

    /// <summary>The roles of a user.</summary>
    public async ValueTask<Outcome<string[]>> GetUserAsync(string name, CallOptions options) =>
        !(await ReadAsync(Privilege.SeeUser(name), options)).TryGet(out var table, out var failure) ? failure
        : table.Users.Find(name) is { } user ? user.Roles.ToArray()
        : UserFailures.Of(ApplyError.UserNotFound)!;

    /// <summary>The permissions of a role. As in etcd, the root role has one, for all keys.</summary>
    public async ValueTask<Outcome<KeyPermission[]>> GetRoleAsync(string name, CallOptions options) =>
        !(await ReadAsync(Privilege.SeeRole(name), options)).TryGet(out var table, out var failure) ? failure
        : table.Roles.Find(name) is not { } role ? UserFailures.Of(ApplyError.RoleNotFound)!
        : name == AuthTable.Root ? new[] { Everything }
        : role.Permissions.ToArray();

    /// <summary>Applies a change that contains no password.</summary>
    public ValueTask<Outcome<ApplyResult>> ChangeAsync(AuthCommand change, CallOptions options) =>
        kv.WriteAsync(change, options);

    /// <summary>Adds a user.</summary>
    /// <param name="name">The user's name.</param>
    /// <param name="password">The password, which may be empty; null if the user has only a certificate.</param>
    /// <param name="encodedHash">A bcrypt hash in base64, which is used if the password is empty.</param>
    /// <param name="options">The caller's options.</param>
    public async ValueTask<Outcome<ApplyResult>> AddUserAsync(
        string name, string? password, string encodedHash, CallOptions options)
    {
        var hashed = password is null ? Array.Empty<byte>() : await HashAsync(name, password, encodedHash, options);
        return !hashed.TryGet(out var hash, out var failure) ? failure
            : name.Length == 0 ? UserFailures.NameEmpty
            : await ChangeAsync(new AuthCommand.AddUser(name, hash, NoPassword: password is null), options);
    }

    /// <summary>Changes a password. As in etcd, an empty one without a hash disables the user's logins.</summary>
    public async ValueTask<Outcome<ApplyResult>> ChangePasswordAsync(
        string name, string password, string encodedHash, CallOptions options)
    {
        var hashed = password.Length + encodedHash.Length == 0
            ? Array.Empty<byte>()
            : await HashAsync(name, password, encodedHash, options);
        if (!hashed.TryGet(out var hash, out var failure)
            || !(await ReadAsync(Privilege.Root, options)).TryGet(out var table, out failure))
        {
            return failure;
        }

        // Reject a password for a certificate-only user before proposing the change. The state machine would silently
        // ignore the password, as etcd's does.
        return hash.Length > 0 && table.Users.Find(name) is { NoPassword: true }
            ? UserFailures.CertificateOnly
            : await ChangeAsync(new AuthCommand.ChangePassword(name, hash), options);
    }

    /// <summary>Checks a password and issues a token.</summary>
    public async ValueTask<Outcome<string>> LogInAsync(string name, string password, CallOptions options)
    {
        // Run as the node itself, so that only the password counts and any token or certificate is ignored.
        var (source, asNode) = (options.Caller.Credentials.Address, options with { Caller = Caller.Node });
        if (!(await ReadAsync(Privilege.Root, asNode)).TryGet(out var table, out var failure))
        {
            return failure;
        }

        var user = table.Users.Find(name);
        failure = !table.IsEnabled ? UserFailures.Of(ApplyError.AuthNotEnabled)
            : user is { NoPassword: true } ? UserFailures.NoPassword
            : await passwords.CheckAsync(source, name, password, user?.PasswordHash ?? default, options.CallerGone);
        return failure is not null ? failure
            : jwt is null ? await IssueSimpleAsync(user!, asNode)
            : await IssueJwtAsync(jwt, user!);
    }

    private static string[] NamesOf(IEnumerable<INamed> items) => [.. items.Select(static item => item.Name)];

    private async ValueTask<Outcome<string>> IssueSimpleAsync(AuthUser user, CallOptions options)
    {
        var secret = SimpleTokenTracker.NewSecret();
        var issue = new AuthCommand.IssueToken(
            SimpleTokenTracker.HashOf(secret), user.Name, time.GetUtcNow().ToUnixTimeSeconds(), user.PasswordRevision);
        return (await kv.WriteAsync(issue, options)).TryGet(out var issued, out var failure)
            ? SimpleTokenTracker.Format(secret, issued.Index)
            : failure;
    }

    // Issues a JWT, unless the password was changed during this login. A token carries the current auth revision, so a
    // password change that came before it would not invalidate it.
    private async ValueTask<Outcome<string>> IssueJwtAsync(JwtTokens tokens, AuthUser user)
    {
        try
        {
            var table = member.Auth;
            return table.Users.Find(user.Name)?.PasswordRevision != user.PasswordRevision ? AuthFailures.WrongPassword
                : !tokens.CanIssue ? UserFailures.VerifyOnly
                : await tokens.IssueAsync(user.Name, table.Revision);
        }
        catch (MemberRestartingException restarting)
        {
            return Failures.Of(restarting);
        }
    }

    private async ValueTask<Outcome<byte[]>> HashAsync(
        string name, string password, string encodedHash, CallOptions options) =>
        password.Length == 0 && encodedHash.Length > 0 ? Decode(encodedHash)
        : Encoding.UTF8.GetByteCount(password) > Bcrypt.PasswordBytesMax ? UserFailures.PasswordTooLong
        : await passwords.HashAsync(options.Caller.Credentials.Address, name, password, options.CallerGone);

    private Outcome<byte[]> Decode(string encodedHash)
    {
        var (bytes, costMax) = (new byte[AuthLimits.PasswordHashBytesMax], Math.Max(ImportedCostMax, passwords.Cost));
        return !Convert.TryFromBase64String(encodedHash, bytes, out var length)
            || Bcrypt.CostOf(bytes.AsSpan(0, length)) is not { } cost
                ? Failure.Invalid("hashedPassword must be a bcrypt hash ($2a$10$...), encoded as base64")
            : cost > costMax ? Failure.Invalid($"the bcrypt cost of hashedPassword is {cost}; use at most {costMax}")
            : bytes[..length];
    }

    private async ValueTask<Outcome<AuthTable>> ReadAsync(Privilege needed, CallOptions options)
    {
        if (!(await kv.ViewAsync(needed, options)).TryGet(out var view, out var failure))
        {
            return failure;
        }

        using (view)
        {
            return view.Auth;
        }
    }
}
