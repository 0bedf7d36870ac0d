using Grpc.Core;
using Quorate.Client.Calls;
using Quorate.Protocol;

namespace Quorate.Client;

/// <summary>Maps users, roles and permissions to the Auth service.</summary>
internal sealed class AuthClient(Caller caller) : IAuthClient
{
    public Task<Answer> EnableAsync(CancellationToken cancellationToken = default) =>
        ChangeAsync(
            static (auth, request, limits) => auth.AuthEnableAsync(request, limits),
            new AuthEnableRequest(),
            static response => response.Header, cancellationToken);

    public Task<Answer> DisableAsync(CancellationToken cancellationToken = default) =>
        ChangeAsync(
            static (auth, request, limits) => auth.AuthDisableAsync(request, limits),
            new AuthDisableRequest(),
            static response => response.Header, cancellationToken);

    public async Task<AuthStatusAnswer> GetStatusAsync(CancellationToken cancellationToken = default)
    {
        var (response, from) = await caller.AskAsync(
            static (endpoint, request, limits) => endpoint.Auth.AuthStatusAsync(request, limits).ResponseAsync,
            new AuthStatusRequest(), isIdempotent: true, cancellationToken).ConfigureAwait(false);
        return new AuthStatusAnswer(caller.HeaderOf(from, response.Header), response.Enabled, response.AuthRevision);
    }

    public async Task<TokenAnswer> AuthenticateAsync(
        string user, string password, CancellationToken cancellationToken = default)
    {
        var (response, from) = await caller.AskAsync(
            static (endpoint, request, limits) => endpoint.Login.AuthenticateAsync(request, limits).ResponseAsync,
            new AuthenticateRequest { Name = user, Password = password },
            isIdempotent: true, logsIn: false, cancellationToken).ConfigureAwait(false);
        return new TokenAnswer(caller.HeaderOf(from, response.Header), response.Token);
    }

    public Task<Answer> AddUserAsync(string user, string? password, CancellationToken cancellationToken = default) =>
        ChangeAsync(
            static (auth, request, limits) => auth.UserAddAsync(request, limits),
            new AuthUserAddRequest
            {
                Name = user,
                Password = password ?? "",
                Options = new UserAddOptions { NoPassword = password is null },
            },
            static response => response.Header, cancellationToken);

    public async Task<UserAnswer> GetUserAsync(string user, CancellationToken cancellationToken = default)
    {
        var (response, from) = await caller.AskAsync(
            static (endpoint, request, limits) => endpoint.Auth.UserGetAsync(request, limits).ResponseAsync,
            new AuthUserGetRequest { Name = user }, isIdempotent: true, cancellationToken).ConfigureAwait(false);
        return new UserAnswer(caller.HeaderOf(from, response.Header), [.. response.Roles]);
    }

    public async Task<UserListAnswer> ListUsersAsync(CancellationToken cancellationToken = default)
    {
        var (response, from) = await caller.AskAsync(
            static (endpoint, request, limits) => endpoint.Auth.UserListAsync(request, limits).ResponseAsync,
            new AuthUserListRequest(), isIdempotent: true, cancellationToken).ConfigureAwait(false);
        return new UserListAnswer(caller.HeaderOf(from, response.Header), [.. response.Users]);
    }

    public Task<Answer> DeleteUserAsync(string user, CancellationToken cancellationToken = default) =>
        ChangeAsync(
            static (auth, request, limits) => auth.UserDeleteAsync(request, limits),
            new AuthUserDeleteRequest { Name = user },
            static response => response.Header, cancellationToken);

    public Task<Answer> ChangePasswordAsync(
        string user, string password, CancellationToken cancellationToken = default) =>
        ChangeAsync(
            static (auth, request, limits) => auth.UserChangePasswordAsync(request, limits),
            new AuthUserChangePasswordRequest { Name = user, Password = password },
            static response => response.Header, cancellationToken);

    public Task<Answer> GrantRoleAsync(string user, string role, CancellationToken cancellationToken = default) =>
        ChangeAsync(
            static (auth, request, limits) => auth.UserGrantRoleAsync(request, limits),
            new AuthUserGrantRoleRequest { User = user, Role = role },
            static response => response.Header, cancellationToken);

    public Task<Answer> RevokeRoleAsync(string user, string role, CancellationToken cancellationToken = default) =>
        ChangeAsync(
            static (auth, request, limits) => auth.UserRevokeRoleAsync(request, limits),
            new AuthUserRevokeRoleRequest { Name = user, Role = role },
            static response => response.Header, cancellationToken);

    public Task<Answer> AddRoleAsync(string role, CancellationToken cancellationToken = default) =>
        ChangeAsync(
            static (auth, request, limits) => auth.RoleAddAsync(request, limits),
            new AuthRoleAddRequest { Name = role },
            static response => response.Header, cancellationToken);

    public async Task<RoleAnswer> GetRoleAsync(string role, CancellationToken cancellationToken = default)
    {
        var (response, from) = await caller.AskAsync(
            static (endpoint, request, limits) => endpoint.Auth.RoleGetAsync(request, limits).ResponseAsync,
            new AuthRoleGetRequest { Role = role }, isIdempotent: true, cancellationToken).ConfigureAwait(false);
        return new RoleAnswer(caller.HeaderOf(from, response.Header), [.. response.Perm.Select(Of)]);
    }

    public async Task<RoleListAnswer> ListRolesAsync(CancellationToken cancellationToken = default)
    {
        var (response, from) = await caller.AskAsync(
            static (endpoint, request, limits) => endpoint.Auth.RoleListAsync(request, limits).ResponseAsync,
            new AuthRoleListRequest(), isIdempotent: true, cancellationToken).ConfigureAwait(false);
        return new RoleListAnswer(caller.HeaderOf(from, response.Header), [.. response.Roles]);
    }

    public Task<Answer> DeleteRoleAsync(string role, CancellationToken cancellationToken = default) =>
        ChangeAsync(
            static (auth, request, limits) => auth.RoleDeleteAsync(request, limits),
            new AuthRoleDeleteRequest { Role = role },
            static response => response.Header, cancellationToken);

    public Task<Answer> GrantPermissionAsync(
        string role, KeyRange keys, KeyAccess access, CancellationToken cancellationToken = default) =>
        ChangeAsync(
            static (auth, request, limits) => auth.RoleGrantPermissionAsync(request, limits),
            new AuthRoleGrantPermissionRequest { Name = role, Perm = ToWire(keys, access) },
            static response => response.Header, cancellationToken);

    public Task<Answer> RevokePermissionAsync(
        string role, KeyRange keys, CancellationToken cancellationToken = default) =>
        ChangeAsync(
            static (auth, request, limits) => auth.RoleRevokePermissionAsync(request, limits),
            new AuthRoleRevokePermissionRequest { Role = role, Key = keys.Key.Wire, RangeEnd = keys.End.Wire },
            static response => response.Header, cancellationToken);

    // Sends an auth change. An unconfirmed change is never retried, even if it is idempotent, because the retry could
    // undo a change that another client has made in between.
    private async Task<Answer> ChangeAsync<TRequest, TResponse>(
        Func<Auth.AuthClient, TRequest, CallOptions, AsyncUnaryCall<TResponse>> send, TRequest request,
        Func<TResponse, ResponseHeader> headerOf, CancellationToken cancellationToken)
    {
        var (response, from) = await caller.AskAsync(
            (endpoint, request, limits) => send(endpoint.Auth, request, limits).ResponseAsync,
            request, isIdempotent: false, cancellationToken).ConfigureAwait(false);
        return new Answer(caller.HeaderOf(from, headerOf(response)));
    }

    private static Permission ToWire(KeyRange keys, KeyAccess access) => Enum.IsDefined(access)
        ? new Permission { PermType = (Permission.Types.Type)access, Key = keys.Key.Wire, RangeEnd = keys.End.Wire }
        : throw new ArgumentOutOfRangeException(nameof(access), access, "use Read, Write or ReadWrite");

    private static KeyPermission Of(Permission permission) =>
        new(new KeyRange(new Bytes(permission.Key), new Bytes(permission.RangeEnd)), (KeyAccess)permission.PermType);
}
