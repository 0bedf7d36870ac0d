using Orleans.Storage;

namespace Quorate.Orleans;

/// <summary>Options for grain storage. These are named options, whose name is that of the storage provider.</summary>
public sealed class QuorateGrainStorageOptions : QuorateProviderOptions
{
    /// <summary>Gets or sets the serializer of grain state.</summary>
    /// <value>By default, the serializer that is keyed by the provider's name, or else the silo's.</value>
    public IGrainStorageSerializer? GrainStorageSerializer { get; set; }
}
