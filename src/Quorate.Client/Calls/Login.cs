using System.Text;

namespace Quorate.Client.Calls;

/// <summary>The result of one login. Logins are compared by reference.</summary>
internal sealed class Login(string? token)
{
    /// <summary>The value of the <c>token</c> metadata; null if the cluster had authentication disabled.</summary>
    public string? Token => token;

    /// <summary>
    /// Whether this login sends the password with each call, using HTTP Basic authentication. Quorate accepts that, but
    /// etcd does not.
    /// </summary>
    public bool IsBasic { get; private init; }

    /// <summary>The value of the <c>Authorization</c> header.</summary>
    public string? Authorization => token is null || IsBasic ? token : $"Bearer {token}";

    /// <summary>
    /// Creates a login that sends the password with each call, for when no token can be issued. A member checks the
    /// password itself, even without a leader.
    /// </summary>
    public static Login Basic(ClientCredentials credentials)
    {
        var pair = Encoding.UTF8.GetBytes($"{credentials.User}:{credentials.Secret}");
        return new Login($"Basic {Convert.ToBase64String(pair)}") { IsBasic = true };
    }
}
