namespace Quorate.Extensions.Configuration;

/// <summary>The steps of a configuration update. Each fails and recovers independently.</summary>
internal enum LoadStep
{
    /// <summary>Reading and watching the keys.</summary>
    Read,

    /// <summary>Converting the values to settings.</summary>
    Parse,

    /// <summary>Writing the last-known-good file.</summary>
    Save,

    /// <summary>Calling the change listeners.</summary>
    Notify,
}
