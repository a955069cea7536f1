/// Two authorities, one by the other, made with `openssl` and valid to the year 2126. The keys of the authorities are gone.
enum IssuingAuthority {
    /// A root authority.
    static let root = """
        -----BEGIN CERTIFICATE-----
        MIIBZTCCAQqgAwIBAgIULH5mFJYHMbmFwrQjbxyCgVGY8SUwCgYIKoZIzj0EAwIw
        DzENMAsGA1UEAwwEcm9vdDAgFw0yNjEyMjMwOTAwMzBaGA8yMTI2MTEyOTA5MDAz
        MFowDzENMAsGA1UEAwwEcm9vdDBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABIMl
        Z+unzGb5UEIW6qHX+5gw9Y97fCJb6EMIsu2WUrdgtHZmo9F+664vBRHeQNtg4/Cn
        F3MhHcJvZzE9MfrDeaujQjBAMA8GA1UdEwEB/wQFMAMBAf8wDgYDVR0PAQH/BAQD
        AgEGMB0GA1UdDgQWBBTQNQJk6TdGHjNUTV1kVT9yi99FITAKBggqhkjOPQQDAgNJ
        ADBGAiEA1DXARzvpj6K1X/JyJdWqlwXShUH+FfDh7MpO+t/P48kCIQDdftTkFBFc
        Go1gC0Tw7c3L2ziWwPCxx7VtbVWlI37usQ==
        -----END CERTIFICATE-----
        """

    /// The root's revocation list, which names ``issuing`` and begins in the year 2090.
    static let list = """
        -----BEGIN X509 CRL-----
        MIHAMGgCAQEwCgYIKoZIzj0EAwIwDzENMAsGA1UEAwwEcm9vdBgPMjA5MDAxMDEw
        MDAwMDBaGA8yMDkxMDEwMTAwMDAwMFowFDASAgEHFw0yNTAxMDEwMDAwMDBaoA4w
        DDAKBgNVHRQEAwIBATAKBggqhkjOPQQDAgNIADBFAiEA9jPyJoL598yLqzTzlTxt
        kpszr1K4MFKo8++UN7X0BJYCIE/F1xaV8+GVWHrPp6vDf67CJoYPR8Wowm1uZatH
        KsJb
        -----END X509 CRL-----
        """

    /// An authority by the root.
    static let issuing = """
        -----BEGIN CERTIFICATE-----
        MIIBdjCCARugAwIBAgIBBzAKBggqhkjOPQQDAjAPMQ0wCwYDVQQDDARyb290MCAX
        DTI2MTIyMzA5MDAzMFoYDzIxMjYxMTI5MDkwMDMwWjASMRAwDgYDVQQDDAdpc3N1
        aW5nMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEG6np6O5wHDU31nhMiPuUqglO
        13F0ptNsu6tFXpkjpSG2xUo0H4fqyFWd+FGJeOuhqDDjtE7W1lJdGUHBh0vI7qNj
        MGEwDwYDVR0TAQH/BAUwAwEB/zAOBgNVHQ8BAf8EBAMCAQYwHQYDVR0OBBYEFGdB
        mZl4C9+oNvhCKETlulQbgKitMB8GA1UdIwQYMBaAFNA1AmTpN0YeM1RNXWRVP3KL
        30UhMAoGCCqGSM49BAMCA0kAMEYCIQCqZwG5pMzKp1tHk+MdhZ9wFxYa7yeppib4
        EcWi/MqMxwIhAPrpYULcuEfj8be+Pp1Qmixa/Bm9Kn1jS7CZAN0/YI91
        -----END CERTIFICATE-----
        """

    /// A certificate by ``issuing``.
    static let leaf = """
        -----BEGIN CERTIFICATE-----
        MIIBuDCCAV6gAwIBAgIBCDAKBggqhkjOPQQDAjASMRAwDgYDVQQDDAdpc3N1aW5n
        MCAXDTI2MTIyMzA5MDAzMFoYDzIxMjYxMTI5MDkwMDMwWjAPMQ0wCwYDVQQDDARs
        ZWFmMHYwEAYHKoZIzj0CAQYFK4EEACIDYgAEhppjH645sqyvVNcJzYVCAR8+tnsy
        A2yfq9nmZYQXvcgI8ep+Wq2FxdAjoXHsNPfWQZ8rJcPvF7xn5rbwJJUv7TIOKPef
        O4Xr1Ie3LRxKijn2h0R0wjZHNSjwxwHKwsiyo4GIMIGFMAkGA1UdEwQCMAAwCwYD
        VR0PBAQDAgeAMB0GA1UdJQQWMBQGCCsGAQUFBwMCBggrBgEFBQcDATAMBgNVHREE
        BTADggFhMB0GA1UdDgQWBBQKm6DExW26kg94bGXkWU+63mJuvDAfBgNVHSMEGDAW
        gBRnQZmZeAvfqDb4QihE5bpUG4CorTAKBggqhkjOPQQDAgNIADBFAiAOJWTe9coQ
        7Yu0kXkh8j30RvsztONWweZ0SjeJb58P9QIhAPudzaZWXOfX10hbLJRB09Z2skEs
        aSaAmcnzRMOmjHp6
        -----END CERTIFICATE-----
        """

    /// A certificate by the root.
    static let direct = """
        -----BEGIN CERTIFICATE-----
        MIIBuDCCAV2gAwIBAgIBCTAKBggqhkjOPQQDAjAPMQ0wCwYDVQQDDARyb290MCAX
        DTI2MTIyMzA5MDAzNloYDzIxMjYxMTI5MDkwMDM2WjARMQ8wDQYDVQQDDAZkaXJl
        Y3QwdjAQBgcqhkjOPQIBBgUrgQQAIgNiAASGmmMfrjmyrK9U1wnNhUIBHz62ezID
        bJ+r2eZlhBe9yAjx6n5arYXF0COhcew099ZBnyslw+8XvGfmtvAklS/tMg4o9587
        hevUh7ctHEqKOfaHRHTCNkc1KPDHAcrCyLKjgYgwgYUwCQYDVR0TBAIwADALBgNV
        HQ8EBAMCB4AwHQYDVR0lBBYwFAYIKwYBBQUHAwIGCCsGAQUFBwMBMAwGA1UdEQQF
        MAOCAWEwHQYDVR0OBBYEFAqboMTFbbqSD3hsZeRZT7reYm68MB8GA1UdIwQYMBaA
        FNA1AmTpN0YeM1RNXWRVP3KL30UhMAoGCCqGSM49BAMCA0kAMEYCIQCBetg5BLKj
        /lo6QcQu1xtSgUJYYHdEa77oQMk84Cb0ewIhAP8hp/c3OcCfR1WVwnmhgwdNLT9i
        6ppi6y5fR44Ponws
        -----END CERTIFICATE-----
        """

    /// The key of both, on the curve P-384.
    static let key = """
        -----BEGIN PRIVATE KEY-----
        MIG2AgEAMBAGByqGSM49AgEGBSuBBAAiBIGeMIGbAgEBBDCP/zV5YkHimHewfEyE
        NvKz8NfqK3U3RMcIv6PNQNVys5rUd+t6KKEgfgsI+Gjxd5mhZANiAASGmmMfrjmy
        rK9U1wnNhUIBHz62ezIDbJ+r2eZlhBe9yAjx6n5arYXF0COhcew099ZBnyslw+8X
        vGfmtvAklS/tMg4o9587hevUh7ctHEqKOfaHRHTCNkc1KPDHAcrCyLI=
        -----END PRIVATE KEY-----
        """
}
