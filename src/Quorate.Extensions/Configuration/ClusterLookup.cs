using Microsoft.Extensions.Configuration;
using Quorate.Client;

namespace Quorate.Extensions.Configuration;

/// <summary>Finds the client settings of a configuration source, where <c>AddQuorateClient</c> finds them.</summary>
internal static class ClusterLookup
{
    /// <summary>The name of the client's section, and of the default connection string.</summary>
    public const string DefaultName = "Quorate";

    /// <summary>Returns the options of the client for a source that was given no client and no options.</summary>
    /// <exception cref="ArgumentException">A setting is invalid.</exception>
    /// <exception cref="InvalidOperationException">No cluster is configured.</exception>
    public static QuorateClientOptions FindOptions(QuorateConfigurationSource source, IConfigurationBuilder builder)
    {
        var settings = new QuorateClientSettings();
        if (source.ConnectionString is not { } text)
        {
            settings = FindUnspecified(source, ReadEarlierSources(source, builder));
        }
        else if (MayBeName(text) && ReadEarlierSources(source, builder) is { } earlier && earlier.HasConnection(text))
        {
            earlier.ReadConnection(text, settings);
        }
        else
        {
            settings.ConnectionString = text;
        }

        return settings.ToOptions();
    }

    /// <summary>Whether a text such as <c>kv</c> can be the name of a connection string as well as a host.</summary>
    public static bool MayBeName(string text) => text.Length > 0 && !text.AsSpan().ContainsAny(":,;=");

    // Only one place is used, so that the credentials for one cluster are not sent to another.
    private static QuorateClientSettings FindUnspecified(QuorateConfigurationSource source, IConfiguration earlier)
    {
        var settings = new QuorateClientSettings();
        earlier.ReadConnection(source.ConnectionName, settings);

        // A misspelled name must not select the default cluster.
        var isDefault = source.ConnectionName.Equals(DefaultName, StringComparison.OrdinalIgnoreCase);
        if (!settings.HasEndpoints && isDefault)
        {
            settings = new QuorateClientSettings();
            settings.Read(() => SettingsReader.Read(earlier.GetSection(DefaultName), settings));
        }

        var section = isDefault ? $"{DefaultName}:Endpoints or " : "";
        var prefixes = string.Join(", ", source.Prefixes);
        return settings.HasEndpoints ? settings : throw new InvalidOperationException(
            $"No cluster is specified for the Quorate configuration prefix '{prefixes}'. Pass a connection string "
            + $"or its name to AddQuorate, or set {section}{ConnectionNames.PathOf(source.ConnectionName)} in an "
            + "earlier configuration source.");
    }

    private static IConfiguration ReadEarlierSources(QuorateConfigurationSource source, IConfigurationBuilder builder)
    {
        if (builder is IConfiguration loaded)
        {
            return loaded;
        }

        // Unlike a host's builder, a plain one has loaded nothing yet, so its sources are loaded an extra time. A
        // stream can be read only once, and another Quorate source would start a second client.
        var copy = new ConfigurationBuilder();
        foreach (var (name, value) in builder.Properties)
        {
            copy.Properties[name] = value;
        }

        foreach (var other in builder.Sources.TakeWhile(other => other != source))
        {
            if (other is not (StreamConfigurationSource or QuorateConfigurationSource))
            {
                copy.Add(other);
            }
        }

        // The result is not disposed, because that would also dispose a chained configuration that is still in use.
        return copy.Build();
    }
}
