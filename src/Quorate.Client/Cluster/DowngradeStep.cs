namespace Quorate.Client;

/// <summary>What to do about a downgrade.</summary>
public enum DowngradeStep
{
    /// <summary>Only ask whether it could be enabled.</summary>
    Validate = 0,

    /// <summary>Enable it.</summary>
    Enable = 1,

    /// <summary>Cancel the one that is enabled.</summary>
    Cancel = 2,
}
