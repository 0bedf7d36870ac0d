using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Quorate.Protocol;

namespace Quorate.TestKit;

/// <summary>The users of a cluster with authentication: root, one limited to keys under "k", and a guest.</summary>
public static class Accounts
{
    public const string Root = "root", User = "app", Guest = "guest";

    private static readonly string Password = Guid.NewGuid().ToString("N");

    /// <summary>Creates the users and enables authentication.</summary>
    public static async Task EnableAsync(GrpcChannel channel)
    {
        var auth = new Auth.AuthClient(channel);
        foreach (var name in (string[])[Root, User, Guest])
        {
            await auth.RoleAddAsync(new AuthRoleAddRequest { Name = name });
            await auth.UserAddAsync(new AuthUserAddRequest { Name = name, Password = Password, Options = new() });
            await auth.UserGrantRoleAsync(new AuthUserGrantRoleRequest { User = name, Role = name });
        }

        var prefix = new Permission
        {
            PermType = Permission.Types.Type.Readwrite,
            Key = ByteString.CopyFromUtf8("k"),
            RangeEnd = ByteString.CopyFromUtf8("l"),
        };
        await auth.RoleGrantPermissionAsync(new AuthRoleGrantPermissionRequest { Name = User, Perm = prefix });
        await auth.AuthEnableAsync(new AuthEnableRequest());
    }

    /// <summary>Logs in and returns the token.</summary>
    public static async Task<string> LoginAsync(GrpcChannel channel, string name)
    {
        var request = new AuthenticateRequest { Name = name, Password = Password };
        var response = await new Auth.AuthClient(channel)
            .AuthenticateAsync(request, deadline: DateTime.UtcNow.AddSeconds(30));
        return response.Token;
    }

    /// <summary>The request headers that carry a token.</summary>
    public static Metadata Headers(string token) => new() { { "token", token } };
}
