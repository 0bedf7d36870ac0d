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
    public async ValueTask<Outcome<(bool IsEnabled, ulong Revision)>> StatusAsync(CallOptions options)
    {
        var read = await ReadAuthTableAsync(Privilege.Root, options with { Caller = Caller.Node });
        if (!read.TryGet(out var table, out var failure))
        {
            return failure;
        }

        return (table.IsEnabled, table.Revision);
    }

    /// <summary>The names of all users.</summary>
    public async ValueTask<Outcome<string[]>> ListUsersAsync(CallOptions options)
    {
        var read = await ReadAuthTableAsync(Privilege.Root, options);
        if (!read.TryGet(out var table, out var failure))
        {
            return failure;
        }

        return NamesOf(table.Users);
    }

    /// <summary>The names of all roles.</summary>
    public async ValueTask<Outcome<string[]>> ListRolesAsync(CallOptions options)
    {
        var read = await ReadAuthTableAsync(Privilege.Root, options);
        if (!read.TryGet(out var table, out var failure))
        {
            return failure;
        }

        return NamesOf(table.Roles);
    }

    /// <summary>The roles of a user.</summary>
    public async ValueTask<Outcome<string[]>> GetUserAsync(string name, CallOptions options)
    {
        var read = await ReadAuthTableAsync(Privilege.SeeUser(name), options);
        if (!read.TryGet(out var table, out var failure))
        {
            return failure;
        }

        return table.Users.Find(name) is { } user ? user.Roles.ToArray() : UserFailures.Of(ApplyError.UserNotFound)!;
    }

    /// <summary>The permissions of a role. As in etcd, the root role has one, for all keys.</summary>
    public async ValueTask<Outcome<KeyPermission[]>> GetRoleAsync(string name, CallOptions options)
    {
        var read = await ReadAuthTableAsync(Privilege.SeeRole(name), options);
        if (!read.TryGet(out var table, out var failure))
        {
            return failure;
        }

        if (table.Roles.Find(name) is not { } role)
        {
            return UserFailures.Of(ApplyError.RoleNotFound)!;
        }

        return name == AuthTable.Root ? [Everything] : role.Permissions.ToArray();
    }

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
        if (!hashed.TryGet(out var hash, out var failure))
        {
            return failure;
        }

        if (name.Length == 0)
        {
            return UserFailures.NameEmpty;
        }

        var add = new AuthCommand.AddUser(name, hash, NoPassword: password is null);
        return await ChangeAsync(add, AfterHashing(options));
    }

    /// <summary>Changes a password. As in etcd, an empty one without a hash disables the user's logins.</summary>
    public async ValueTask<Outcome<ApplyResult>> ChangePasswordAsync(
        string name, string password, string encodedHash, CallOptions options)
    {
        var hashed = password.Length + encodedHash.Length == 0
            ? Array.Empty<byte>()
            : await HashAsync(name, password, encodedHash, options);
        if (!hashed.TryGet(out var hash, out var hashFailure))
        {
            return hashFailure;
        }

        options = AfterHashing(options);
        var read = await ReadAuthTableAsync(Privilege.Root, options);
        if (!read.TryGet(out var table, out var readFailure))
        {
            return readFailure;
        }

        // Reject a password for a certificate-only user before proposing the change. The state machine would silently
        // ignore the password, as etcd's does.
        if (hash.Length > 0 && table.Users.Find(name) is { NoPassword: true })
        {
            return UserFailures.CertificateOnly;
        }

        return await ChangeAsync(new AuthCommand.ChangePassword(name, hash), options);
    }

    /// <summary>Checks a password and issues a token.</summary>
    public async ValueTask<Outcome<string>> LogInAsync(string name, string password, CallOptions options)
    {
        // Run as the node itself, so that only the password counts and any token or certificate is ignored.
        var asNode = options with { Caller = Caller.Node };
        var read = await ReadAuthTableAsync(Privilege.Root, asNode);
        if (!read.TryGet(out var table, out var failure))
        {
            return failure;
        }

        if (!table.IsEnabled)
        {
            return UserFailures.Of(ApplyError.AuthNotEnabled)!;
        }

        var user = table.Users.Find(name);
        if (user is { NoPassword: true })
        {
            return UserFailures.NoPassword;
        }

        var source = options.Caller.Credentials.Address;

        // An unknown user is checked against an empty hash, and gets the same error as a wrong password.
        var hash = user?.PasswordHash ?? default;
        if (await passwords.CheckAsync(source, name, password, hash, options.CallerGone) is { } denial)
        {
            return denial;
        }

        if (jwt is null)
        {
            return await IssueSimpleAsync(user!, AfterHashing(asNode));
        }

        return await IssueJwtAsync(jwt, user!);
    }

    // The deadline limits the wait for the cluster. A hash runs at a low priority, and could use all of it.
    private static CallOptions AfterHashing(CallOptions options) =>
        options with { Deadline = options.Deadline.Restart() };

    private static string[] NamesOf(IEnumerable<INamed> items) => [.. items.Select(static item => item.Name)];

    private async ValueTask<Outcome<string>> IssueSimpleAsync(AuthUser user, CallOptions options)
    {
        var secret = SimpleTokenTracker.NewSecret();
        var issue = new AuthCommand.IssueToken(
            SimpleTokenTracker.HashOf(secret), user.Name, time.GetUtcNow().ToUnixTimeSeconds(), user.PasswordRevision);
        var outcome = await kv.WriteAsync(issue, options);
        if (!outcome.TryGet(out var issued, out var failure))
        {
            return failure;
        }

        return SimpleTokenTracker.Format(secret, issued.Index);
    }

    // Issues a JWT, unless the password was changed during this login. A token carries the current auth revision, so a
    // password change that came before it would not invalidate it.
    private async ValueTask<Outcome<string>> IssueJwtAsync(JwtTokens tokens, AuthUser user)
    {
        try
        {
            var table = member.Auth;
            if (table.Users.Find(user.Name)?.PasswordRevision != user.PasswordRevision)
            {
                return AuthFailures.WrongPassword;
            }

            if (!tokens.CanIssue)
            {
                return UserFailures.VerifyOnly;
            }

            return await tokens.IssueAsync(user.Name, table.Revision);
        }
        catch (MemberRestartingException restarting)
        {
            return Failures.Of(restarting);
        }
    }

    private async ValueTask<Outcome<byte[]>> HashAsync(
        string name, string password, string encodedHash, CallOptions options)
    {
        if (password.Length == 0 && encodedHash.Length > 0)
        {
            return DecodeImportedHash(encodedHash);
        }

        if (Encoding.UTF8.GetByteCount(password) > Bcrypt.PasswordBytesMax)
        {
            return UserFailures.PasswordTooLong;
        }

        return await passwords.HashAsync(options.Caller.Credentials.Address, name, password, options.CallerGone);
    }

    private Outcome<byte[]> DecodeImportedHash(string encodedHash)
    {
        var bytes = new byte[AuthLimits.PasswordHashBytesMax];
        if (!Convert.TryFromBase64String(encodedHash, bytes, out var length)
            || Bcrypt.CostOf(bytes.AsSpan(0, length)) is not { } cost)
        {
            return Failure.Invalid("hashedPassword must be a bcrypt hash ($2a$10$...), encoded as base64");
        }

        var costMax = Math.Max(ImportedCostMax, passwords.Cost);
        if (cost > costMax)
        {
            return Failure.Invalid($"the bcrypt cost of hashedPassword is {cost}; use at most {costMax}");
        }

        return bytes[..length];
    }

    private async ValueTask<Outcome<AuthTable>> ReadAuthTableAsync(Privilege needed, CallOptions options)
    {
        var opened = await kv.ViewAsync(needed, options);
        if (!opened.TryGet(out var view, out var failure))
        {
            return failure;
        }

        using (view)
        {
            return view.Auth;
        }
    }
}
