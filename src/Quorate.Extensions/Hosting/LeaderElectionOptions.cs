using Microsoft.Extensions.Hosting;

namespace Quorate.Extensions;

/// <summary>Options for an election. They are named options, and their name is that of the election.</summary>
public sealed class LeaderElectionOptions
{
    /// <summary>
    /// Gets or sets how long the other instances wait for a leader that has crashed or lost contact. The leader's
    /// services are canceled after 90% of this time without a renewal.
    /// </summary>
    /// <value>The default is 15 seconds. The server may raise it to its minimum, normally 2 seconds.</value>
    public TimeSpan LeaseDuration { get; set; } = TimeSpan.FromSeconds(15);

    /// <summary>
    /// Gets or sets how long to wait before campaigning again, after leadership has ended or a campaign has failed.
    /// </summary>
    /// <value>The default is 1 second.</value>
    public TimeSpan RetryPeriod { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>Gets or sets the value that observers of the election see while this instance leads.</summary>
    /// <value>The default is the machine name and the process ID.</value>
    public string Identity { get; set; } = $"{Environment.MachineName}:{Environment.ProcessId}";

    /// <summary>Gets or sets the service key of the client to use, or null for the default client.</summary>
    public object? ClientKey { get; set; }

    internal OrderedDictionary<Type, Func<IServiceProvider, IHostedService>> Services { get; } = [];
}
