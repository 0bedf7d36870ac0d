namespace Quorate.Extensions.Configuration;

/// <summary>The details of a failure, passed to <see cref="QuorateConfigurationSource.OnLoadException"/>.</summary>
public sealed class QuorateLoadExceptionContext
{
    internal QuorateLoadExceptionContext(Exception exception) => Exception = exception;

    /// <summary>Gets the error from the cluster, the parser, the last-known-good file or a change listener.</summary>
    public Exception Exception { get; }

    /// <summary>
    /// Gets or sets a value indicating whether to continue after a failure that would stop the application from
    /// starting. Failures after startup are never thrown.
    /// </summary>
    public bool Ignore { get; set; }
}
