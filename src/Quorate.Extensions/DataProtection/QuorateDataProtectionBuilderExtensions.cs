using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.Extensions.DependencyInjection;
using Quorate.Extensions;

namespace Microsoft.AspNetCore.DataProtection;

/// <summary>Stores Data Protection keys in Quorate.</summary>
public static class QuorateDataProtectionBuilderExtensions
{
    /// <summary>
    /// Stores the key ring in Quorate, so that all instances of an application can read each other's cookies and
    /// tokens. The instances must also have the same application name: see <c>SetApplicationName</c>.
    /// </summary>
    /// <remarks>The keys are not encrypted unless a <c>ProtectKeysWith</c> method is called too.</remarks>
    /// <param name="builder">The Data Protection builder.</param>
    /// <param name="prefix">The prefix of the stored keys. A missing trailing slash is added.</param>
    /// <param name="clientKey">The service key of the client to use, or null for the default client.</param>
    public static IDataProtectionBuilder PersistKeysToQuorate(
        this IDataProtectionBuilder builder, string prefix = "dataprotection/", object? clientKey = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrWhiteSpace(prefix);
        builder.Services.AddOptions<KeyManagementOptions>().Configure<IServiceProvider>((options, services) =>
            options.XmlRepository = new QuorateXmlRepository(
                services.GetQuorateClient(clientKey), prefix.EndsWith('/') ? prefix : prefix + "/",
                () => options.AutoGenerateKeys));
        return builder;
    }
}
