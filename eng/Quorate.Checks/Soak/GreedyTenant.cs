using Quorate.Client;

namespace Quorate.Checks;

/// <summary>
/// A tenant whose current data is small, but whose history would fill the quota. The other clients fail the run if
/// they are ever rejected for space.
/// </summary>
internal static class GreedyTenant
{
    private const string Name = "greedy", Prefix = "greedy/";
    private const int ValueBytes = 1_000_000;

    private static readonly string Password = Guid.NewGuid().ToString("N");

    public static async Task CreateAsync(IQuorateClient admin)
    {
        await admin.Auth.AddRoleAsync(Name);
        await admin.Auth.GrantPermissionAsync(Name, KeyRange.Prefix(Prefix), KeyAccess.ReadWrite);
        await admin.Auth.AddUserAsync(Name, Password);
        await admin.Auth.GrantRoleAsync(Name, Name);
        await admin.Policies.SetPrefixAsync(Prefix, new() { MaxBytes = 1 << 20 });
    }

    /// <summary>Writes until the tenant is rejected, and then deletes its keys. Its history stays.</summary>
    public static async Task FloodAsync(Deployment deployment)
    {
        await using var client = new QuorateClient(new QuorateClientOptions
        {
            Endpoints = deployment.Endpoints,
            Tls = deployment.TlsOf("app"),
            Credentials = ClientCredentials.FromPassword(Name, Password),
            CallTimeout = Deployment.RecoveryLimit,
        });
        try
        {
            for (var written = 0L; written < Deployment.QuotaBytes; written += ValueBytes)
            {
                await client.Kv.PutAsync($"{Prefix}page", new byte[ValueBytes]);
            }

            throw new InvalidOperationException("The greedy tenant has written the whole quota.");
        }
        catch (QuorateException error) when (error.Reason == QuorateErrorReason.LimitExceeded)
        {
            await client.Kv.DeleteAsync(KeyRange.Prefix(Prefix));
        }
    }
}
