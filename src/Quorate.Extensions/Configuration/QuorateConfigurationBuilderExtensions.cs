using Quorate.Client;
using Quorate.Extensions.Configuration;

namespace Microsoft.Extensions.Configuration;

/// <summary>Adds the keys under a prefix to the configuration, and reloads them when they change.</summary>
/// <remarks>With the prefix <c>app/</c>, the key <c>app/Smtp/Host</c> becomes the setting <c>Smtp:Host</c>.</remarks>
public static class QuorateConfigurationBuilderExtensions
{
    /// <summary>
    /// Adds the keys under a prefix, read from the cluster that an earlier source specifies in
    /// <c>ConnectionStrings:Quorate</c>, or else in the <c>Quorate</c> section.
    /// </summary>
    public static IConfigurationBuilder AddQuorate(this IConfigurationBuilder builder, string prefix) =>
        builder.AddQuorate(prefix, static _ => { });

    /// <summary>
    /// Adds the keys under a prefix, read from the cluster at a connection string such as <c>host1:2379,host2:2379</c>.
    /// You can also pass the name of a connection string in an earlier source, as for <c>builder.AddQuorateClient</c>.
    /// </summary>
    public static IConfigurationBuilder AddQuorate(
        this IConfigurationBuilder builder, string prefix, string connectionString) =>
        builder.AddQuorate(prefix, connectionString, static _ => { });

    /// <summary>Adds the keys under a prefix, read from the given cluster with additional options.</summary>
    public static IConfigurationBuilder AddQuorate(
        this IConfigurationBuilder builder, string prefix, string connectionString,
        Action<QuorateConfigurationSource> configure)
    {
        ArgumentNullException.ThrowIfNull(connectionString);
        return builder.AddQuorate(prefix, (source => source.ConnectionString = connectionString) + configure);
    }

    /// <summary>
    /// Adds the keys under a prefix, read with an existing client. The configuration does not dispose the client.
    /// </summary>
    public static IConfigurationBuilder AddQuorate(
        this IConfigurationBuilder builder, string prefix, IQuorateClient client)
    {
        ArgumentNullException.ThrowIfNull(client);
        return builder.AddQuorate(prefix, source => source.Client = client);
    }

    /// <summary>
    /// Adds the keys under a prefix, with options that specify the cluster and how failures are handled.
    /// </summary>
    public static IConfigurationBuilder AddQuorate(
        this IConfigurationBuilder builder, string prefix, Action<QuorateConfigurationSource> configure)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        return builder.AddQuorate([prefix], configure);
    }

    /// <summary>
    /// Adds the keys under several prefixes, of which later ones override earlier ones. They are read at one revision,
    /// from the cluster that an earlier source specifies.
    /// </summary>
    public static IConfigurationBuilder AddQuorate(this IConfigurationBuilder builder, IEnumerable<string> prefixes) =>
        builder.AddQuorate(prefixes, static _ => { });

    /// <summary>
    /// Adds the keys under several prefixes, of which later ones override earlier ones. They are read at one revision,
    /// from the cluster at a connection string, or at the connection string with that name.
    /// </summary>
    public static IConfigurationBuilder AddQuorate(
        this IConfigurationBuilder builder, IEnumerable<string> prefixes, string connectionString) =>
        builder.AddQuorate(prefixes, connectionString, static _ => { });

    /// <summary>Adds the keys under several prefixes, read from the given cluster with additional options.</summary>
    public static IConfigurationBuilder AddQuorate(
        this IConfigurationBuilder builder, IEnumerable<string> prefixes, string connectionString,
        Action<QuorateConfigurationSource> configure)
    {
        ArgumentNullException.ThrowIfNull(connectionString);
        return builder.AddQuorate(prefixes, (source => source.ConnectionString = connectionString) + configure);
    }

    /// <summary>
    /// Adds the keys under several prefixes, read with an existing client. The configuration does not dispose it.
    /// </summary>
    public static IConfigurationBuilder AddQuorate(
        this IConfigurationBuilder builder, IEnumerable<string> prefixes, IQuorateClient client)
    {
        ArgumentNullException.ThrowIfNull(client);
        return builder.AddQuorate(prefixes, source => source.Client = client);
    }

    /// <summary>
    /// Adds the keys under several prefixes, with options that specify the cluster and how failures are handled.
    /// </summary>
    public static IConfigurationBuilder AddQuorate(
        this IConfigurationBuilder builder, IEnumerable<string> prefixes, Action<QuorateConfigurationSource> configure)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(prefixes);
        ArgumentNullException.ThrowIfNull(configure);
        var source = new QuorateConfigurationSource { Prefixes = [.. prefixes] };
        configure(source);
        return builder.Add(source);
    }
}
