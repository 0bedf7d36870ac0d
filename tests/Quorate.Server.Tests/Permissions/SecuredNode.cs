using System.Net.Http.Headers;
using Google.Protobuf;
using Grpc.Core;
using Quorate.Protocol;
using Quorate.Server.Tests.Grpc;
using PermissionType = Quorate.Protocol.Permission.Types.Type;

namespace Quorate.Server.Tests.Permissions;

/// <summary>A real node with auth enabled. The key <c>secret/key</c> has a lease, and is for root only.</summary>
public sealed class SecuredNode : GrpcNode
{
    public const string Password = "correct horse";
    public const long SecretLease = 77;

    public SecuredNode()
    {
        Node.Auth = new AuthOptions { BcryptCost = 4, SimpleTokenTtl = TimeSpan.FromHours(1) };
        Node.AuditLogFile = Path.Combine(Node.Root, "audit.log");
        Auth = new(Channel);
    }

    public Auth.AuthClient Auth { get; }

    public Metadata Root { get; private set; } = [];

    public override async Task InitializeAsync()
    {
        await Node.StartAsync();
        await Auth.UserAddAsync(new() { Name = "root", Password = Password });
        await Auth.UserGrantRoleAsync(new() { User = "root", Role = "root" });
        await Lease.LeaseGrantAsync(new() { ID = SecretLease, TTL = 3600 });
        await Kv.PutAsync(new() { Key = Bytes("secret/key"), Value = Bytes("classified"), Lease = SecretLease });
        await Auth.AuthEnableAsync(new());
        Root = await LogInAsync("root");
    }

    /// <summary>
    /// Adds a user and a role, both called <c>name</c>, and logs the user in. The role gets the given access to the
    /// prefix <c>name/</c>, or no permissions if <c>access</c> is null.
    /// </summary>
    public async Task<Metadata> AddUserAsync(string name, PermissionType? access = PermissionType.Readwrite)
    {
        await Auth.UserAddAsync(new() { Name = name, Password = Password }, Root);
        await Auth.RoleAddAsync(new() { Name = name }, Root);
        await Auth.UserGrantRoleAsync(new() { User = name, Role = name }, Root);
        if (access is { } type)
        {
            var prefix = new Permission { PermType = type, Key = Bytes($"{name}/"), RangeEnd = Bytes($"{name}0") };
            await Auth.RoleGrantPermissionAsync(new() { Name = name, Perm = prefix }, Root);
        }

        return await LogInAsync(name);
    }

    public async Task RevokeAsync(string name) =>
        await Auth.UserRevokeRoleAsync(new() { Name = name, Role = name }, Root);

    public async Task PutAsync(string key) =>
        await Kv.PutAsync(new() { Key = Bytes(key), Value = ByteString.Empty }, Root);

    /// <summary>Sends an HTTP request, and returns once its headers have arrived.</summary>
    public async Task<HttpResponseMessage> SendAsync(string method, string target, Metadata? user, string? body = null)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), target);
        request.Content = body is null ? null : new StringContent(body);
        if (user?.GetValue("token") is { } token)
        {
            request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", token);
        }

        return await Node.Client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
    }

    private async Task<Metadata> LogInAsync(string name) =>
        [new("token", (await Auth.AuthenticateAsync(new() { Name = name, Password = Password })).Token)];
}
