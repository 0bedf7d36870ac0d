using Medallion.Threading;
using Quorate.Client;

namespace Quorate.DistributedLock;

/// <summary>Creates locks, semaphores and reader-writer locks that are stored in Quorate.</summary>
/// <param name="client">The client. It must outlive the handles.</param>
/// <param name="options">The options, or null for the defaults.</param>
public sealed class QuorateDistributedSynchronizationProvider(
    IQuorateClient client, QuorateDistributedLockOptions? options = null)
    : IDistributedLockProvider, IDistributedSemaphoreProvider, IDistributedUpgradeableReaderWriterLockProvider
{
    private readonly IQuorateClient _client = client ?? throw new ArgumentNullException(nameof(client));

    /// <inheritdoc/>
    public IDistributedLock CreateLock(string name) => new QuorateDistributedLock(name, _client, options);

    /// <inheritdoc/>
    public IDistributedSemaphore CreateSemaphore(string name, int maxCount) =>
        new QuorateDistributedSemaphore(name, maxCount, _client, options);

    /// <inheritdoc/>
    public IDistributedReaderWriterLock CreateReaderWriterLock(string name) => CreateUpgradeableReaderWriterLock(name);

    /// <inheritdoc/>
    public IDistributedUpgradeableReaderWriterLock CreateUpgradeableReaderWriterLock(string name) =>
        new QuorateDistributedReaderWriterLock(name, _client, options);
}
