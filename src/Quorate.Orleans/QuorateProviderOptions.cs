namespace Quorate.Orleans;

/// <summary>Options for an Orleans provider that stores its data in Quorate.</summary>
public class QuorateProviderOptions
{
    /// <summary>Gets or sets the prefix of the provider's keys. The Orleans service ID follows it.</summary>
    /// <value>The default is <c>orleans/</c>.</value>
    public string Prefix { get; set; } = "orleans/";

    /// <summary>Gets or sets the service key of the client to use, or null for the default client.</summary>
    public object? ClientKey { get; set; }
}
