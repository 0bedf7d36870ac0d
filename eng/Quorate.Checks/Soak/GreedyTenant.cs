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

    /// <summary>
    /// Tries to write the whole quota, and then deletes the tenant's keys. With the default retention, early
    /// compactions must make space for every write. With any other, the tenant must be rejected.
    /// </summary>
    public static async Task FloodAsync(Deployment deployment)
    {
        await using var client = new QuorateClient(new QuorateClientOptions
        {
            Endpoints = deployment.Endpoints,
            Tls = deployment.TlsOf("app"),
            Credentials = ClientCredentials.FromPassword(Name, Password),
            CallTimeout = Deployment.RecoveryLimit,
        });
        var (compactsEarly, isRejected) = (deployment.Settings.CompactsEarly, false);
        try
        {
            for (var written = 0L; written < Deployment.QuotaBytes; written += ValueBytes)
            {
                await client.Kv.PutAsync($"{Prefix}page", new byte[ValueBytes]);
            }
        }
        catch (QuorateException error) when (error.Reason == QuorateErrorReason.LimitExceeded && !compactsEarly)
        {
            isRejected = true;
        }

        await client.Kv.DeleteAsync(KeyRange.Prefix(Prefix));
        if (!compactsEarly && !isRejected)
        {
            throw new InvalidOperationException("The greedy tenant has written the whole quota.");
        }
    }
}
