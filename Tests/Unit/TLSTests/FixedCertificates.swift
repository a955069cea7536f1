/// What only an authority with more tools than ours can make: these were made with `openssl ca`, and are valid to the year 9966.
enum FixedCertificates {
    /// An authority. Its key is gone.
    static let authority = """
        -----BEGIN CERTIFICATE-----
        MIIBZjCCAQygAwIBAgIUP5K+I8hQpZIWkVP7Ig5uzX0UBBYwCgYIKoZIzj0EAwIw
        EDEOMAwGA1UEAwwFbGlzdHMwIBcNMjYwMTAxMDAwMDAwWhgPOTk2NjExMjMwMDAw
        MDBaMBAxDjAMBgNVBAMMBWxpc3RzMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAE
        5ItyFlPDmVPz5vk8xMUS4z67aGzr0Q2fAK7W9PmRxB4Bh/RZRUjvCNoFcaD630gt
        OquWilnEu7wWlCI5G1UhcqNCMEAwHQYDVR0OBBYEFDv9UHOSkmvzmpGJjbqjEO/U
        9GnoMA8GA1UdEwEB/wQFMAMBAf8wDgYDVR0PAQH/BAQDAgEGMAoGCCqGSM49BAMC
        A0gAMEUCIGR+wI0fC9rwGv7quQktuh+V+p4yU3m1+BUwIaSxzi2lAiEAlcyuHsRj
        gY4/4RsqhQ2SUjtlqAzEf3kf59mWasYLuAA=
        -----END CERTIFICATE-----

        """

    /// The authority's revocation list, which names ``revoked``.
    static let revocationList = """
        -----BEGIN X509 CRL-----
        MIHTMHoCAQEwCgYIKoZIzj0EAwIwEDEOMAwGA1UEAwwFbGlzdHMXDTI2MDEwMTAw
        MDAwMFoYDzk5OTkxMjMxMjM1OTU5WjAnMCUCFD+SviPIUKWSFpFT+yIObs19FAQX
        Fw0yNjEyMjMwMDQyMDVaoA4wDDAKBgNVHRQEAwIBATAKBggqhkjOPQQDAgNJADBG
        AiEA4VaSmMfV0I6jGWxv5+N5BzCdRXmkVEZwtf2mseOgLCsCIQDNdgGBQLP5WEyr
        rnu1aIZOjqiS0cBhebsKYI+KDpfi2A==
        -----END X509 CRL-----

        """

    /// The same list, which was valid for a day.
    static let expiredRevocationList = """
        -----BEGIN X509 CRL-----
        MIHQMHgCAQEwCgYIKoZIzj0EAwIwEDEOMAwGA1UEAwwFbGlzdHMXDTI2MDEwMTAw
        MDAwMFoXDTI2MDEwMjAwMDAwMFowJzAlAhQ/kr4jyFClkhaRU/siDm7NfRQEFxcN
        MjYxMjIzMDA0MjA1WqAOMAwwCgYDVR0UBAMCAQIwCgYIKoZIzj0EAwIDSAAwRQIg
        F7s1fxw1sS8HBAo9yhVpQw8HDufAh8a6bs9mEdXCGY0CIQCDHu1LweHI/DvU0DUz
        1yywBjCLXpDw75SNeJxINBvO3Q==
        -----END X509 CRL-----

        """

    /// A certificate for "revoked", for servers and clients.
    static let revoked = """
        -----BEGIN CERTIFICATE-----
        MIIBnDCCAUGgAwIBAgIUP5K+I8hQpZIWkVP7Ig5uzX0UBBcwCgYIKoZIzj0EAwIw
        EDEOMAwGA1UEAwwFbGlzdHMwIBcNMjYwMTAxMDAwMDAwWhgPOTk2NjExMjMwMDAw
        MDBaMBIxEDAOBgNVBAMMB3Jldm9rZWQwWTATBgcqhkjOPQIBBggqhkjOPQMBBwNC
        AAT9Y8w/TPeEQsf2ql7WsdNQ3NeOYmX3pWELqWRG3Fn4PlihOeKT041vQ5s9ISP3
        sxqsrvwLF6fBM9qM+kvQc5Cio3UwczASBgNVHREECzAJggdyZXZva2VkMB0GA1Ud
        JQQWMBQGCCsGAQUFBwMBBggrBgEFBQcDAjAdBgNVHQ4EFgQUH3VyrSmLIXt2ykYr
        pBZz3/gT0UwwHwYDVR0jBBgwFoAUO/1Qc5KSa/OakYmNuqMQ79T0aegwCgYIKoZI
        zj0EAwIDSQAwRgIhAJ/WmRmkwyD6LL3w+n+lm2VoXXYkTbUhaLelgr27XriSAiEA
        5LXbpOFRgyvR5ROeKsnU9bW+BtlcpWpO7qUC0CJhTeA=
        -----END CERTIFICATE-----

        """

    /// A certificate for "server-only", which no client may use.
    static let serverOnly = """
        -----BEGIN CERTIFICATE-----
        MIIBmjCCAT+gAwIBAgIUP5K+I8hQpZIWkVP7Ig5uzX0UBBgwCgYIKoZIzj0EAwIw
        EDEOMAwGA1UEAwwFbGlzdHMwIBcNMjYwMTAxMDAwMDAwWhgPOTk2NjExMjMwMDAw
        MDBaMBYxFDASBgNVBAMMC3NlcnZlci1vbmx5MFkwEwYHKoZIzj0CAQYIKoZIzj0D
        AQcDQgAE/WPMP0z3hELH9qpe1rHTUNzXjmJl96VhC6lkRtxZ+D5YoTnik9ONb0Ob
        PSEj97MarK78CxenwTPajPpL0HOQoqNvMG0wFgYDVR0RBA8wDYILc2VydmVyLW9u
        bHkwEwYDVR0lBAwwCgYIKwYBBQUHAwEwHQYDVR0OBBYEFB91cq0piyF7dspGK6QW
        c9/4E9FMMB8GA1UdIwQYMBaAFDv9UHOSkmvzmpGJjbqjEO/U9GnoMAoGCCqGSM49
        BAMCA0kAMEYCIQCHcJwBf46T3FeORS+3p/a5IIG17RwGhN4zuTImengWaAIhALpI
        s1SAGygpUct1LHToAlN5FLDuNxwMale6ABRWkR0G
        -----END CERTIFICATE-----

        """

    /// The private key of both certificates.
    static let key = """
        -----BEGIN PRIVATE KEY-----
        MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQglxbXJJ2DkCBpBY9H
        lf7KuxKkH/Rs0ErotEXoC7UymU2hRANCAAT9Y8w/TPeEQsf2ql7WsdNQ3NeOYmX3
        pWELqWRG3Fn4PlihOeKT041vQ5s9ISP3sxqsrvwLF6fBM9qM+kvQc5Ci
        -----END PRIVATE KEY-----

        """

    /// The same key behind a password.
    static let encryptedKey = """
        -----BEGIN ENCRYPTED PRIVATE KEY-----
        MIHsMFcGCSqGSIb3DQEFDTBKMCkGCSqGSIb3DQEFDDAcBAg4uioszLFcTAICCAAw
        DAYIKoZIhvcNAgkFADAdBglghkgBZQMEASoEEB/qpl1aQVJoOPTfxQkeUg0EgZAn
        4SdOKTDBo9qkZ1alAHj6d9FBjzd4z7fS/NhNBp8+GVKNiAwm5GGLudwhbAfVFwhF
        zW3xJsfKrgyPyt1t+tYaO4b6QjkFK7+SonYp2dl82aCttE4sFAAJ248gJPUlHV6R
        JvkwNVo1+TD371vb5lBra7+ZpBmtXXCzIo7FYFb06WJvngesBso3j770qQgsmjk=
        -----END ENCRYPTED PRIVATE KEY-----

        """
}
