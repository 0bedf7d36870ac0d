using Orleans.Serialization.Serializers;
using Orleans.Storage;
using Quorate.Client;

namespace Quorate.Orleans;

/// <summary>Stores each state of a grain in one key, and changes it only if the caller's ETag is current.</summary>
/// <remarks>The methods change the grain's state object, so awaits must resume on the grain's scheduler.</remarks>
internal sealed class QuorateGrainStorage(
    string name, ProviderStore store, IGrainStorageSerializer serializer, IActivatorProvider activators)
    : IGrainStorage, ILifecycleParticipant<ISiloLifecycle>
{
    private readonly string _prefix = store.Prefix + ProviderKeys.State(name);

    public void Participate(ISiloLifecycle lifecycle) => lifecycle.Subscribe(
        $"{nameof(QuorateGrainStorage)}-{name}", ServiceLifecycleStage.ApplicationServices,
        store.WaitUntilAvailableAsync);

    public async Task ReadStateAsync<T>(
        string stateName, GrainId grainId, IGrainState<T> grainState, CancellationToken cancellationToken)
    {
        if ((await store.GetAsync(KeyOf(stateName, grainId), cancellationToken)).First is not { } stored)
        {
            Reset(grainState);
            return;
        }

        grainState.State = serializer.Deserialize<T>(new BinaryData(stored.Value.Memory)) ?? CreateState<T>();
        grainState.ETag = ETag.Of(stored.ModRevision);
        grainState.RecordExists = true;
    }

    public async Task WriteStateAsync<T>(
        string stateName, GrainId grainId, IGrainState<T> grainState, CancellationToken cancellationToken)
    {
        var key = KeyOf(stateName, grainId);
        var put = new Op.Put(key, serializer.Serialize(grainState.State).ToMemory());
        grainState.ETag = await ChangeAsync(key, grainState.ETag, put, cancellationToken);
        grainState.RecordExists = true;
    }

    public async Task ClearStateAsync<T>(
        string stateName, GrainId grainId, IGrainState<T> grainState, CancellationToken cancellationToken)
    {
        var key = KeyOf(stateName, grainId);
        await ChangeAsync(key, grainState.ETag, new Op.Delete(key), cancellationToken);
        Reset(grainState);
    }

    public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        ReadStateAsync(stateName, grainId, grainState, default);

    public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        WriteStateAsync(stateName, grainId, grainState, default);

    public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        ClearStateAsync(stateName, grainId, grainState, default);

    private async Task<string> ChangeAsync(string key, string? etag, Op change, CancellationToken cancellationToken) =>
        await store.TryWriteAsync([ETag.Matches(key, etag)], [change], cancellationToken).ConfigureAwait(false)
        ?? throw new InconsistentStateException(
            $"The grain state in the Quorate key '{key}' has changed since it was read. Read it again before writing.",
            storedEtag: "Unknown", currentEtag: etag);

    private void Reset<T>(IGrainState<T> grainState)
    {
        grainState.State = CreateState<T>();
        grainState.ETag = null;
        grainState.RecordExists = false;
    }

    private T CreateState<T>() => activators.GetActivator<T>().Create();

    private string KeyOf(string stateName, GrainId grainId) =>
        $"{_prefix}{KeySegment.Escape(grainId)}/{KeySegment.Escape(stateName)}";
}
